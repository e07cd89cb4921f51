using System.Numerics;

namespace KvStore.Core.Tests.Checking;

/// <summary>
/// Decides whether the history of one register (read, write, compare-and-set, add) is linearizable, using the search of Wing and
/// Gong with Lowe's cache of visited states ("Testing for linearizability", 2016). An operation with an unknown outcome may take
/// effect at any time after its start, or never. Those that cannot have been observed are dropped first.
/// </summary>
public static class WglChecker
{
    /// <summary>Checks up to <paramref name="maxSteps"/> search steps, then gives up as undecided.</summary>
    public static LinearizabilityVerdict Check(IEnumerable<RegisterCall> history, int maxSteps = 3_000_000)
    {
        var calls = Simplify([.. history.OrderBy(call => call.Invoked)]);
        return new Search(calls, maxSteps).Run();
    }

    /// <summary>
    /// A write with an unknown outcome whose value was never read or expected can be dropped: it can be ordered last.
    /// </summary>
    private static List<RegisterCall> Simplify(List<RegisterCall> calls)
    {
        // A sum can reveal a write without being equal to its value.
        if (calls.Exists(call => call.Kind == CallKind.Add))
            return [.. calls.Where(call => !call.IsUnknown || call.Kind != CallKind.Read)];
        var seen = calls.Where(call => call.Kind == CallKind.Read).Select(call => call.Observed)
            .Concat(calls.Where(call => call.Kind == CallKind.CompareAndSet).Select(call => call.Expected))
            .ToHashSet();
        return [.. calls.Where(call => !call.IsUnknown || (call.Kind != CallKind.Read && seen.Contains(call.Argument)))];
    }

    private sealed class Search(List<RegisterCall> calls, int maxSteps)
    {
        private readonly HashSet<Point> _met = [];
        private readonly Stack<Point> _open = [];
        private readonly List<Point> _next = [];

        public LinearizabilityVerdict Run()
        {
            _open.Push(new Point(0, BigInteger.Zero, 0, calls.Count(call => !call.IsUnknown)));
            for (var steps = 0; _open.TryPop(out var point); steps++)
            {
                if (point.Left == 0)
                    return LinearizabilityVerdict.Linearizable;
                if (steps == maxSteps)
                    return LinearizabilityVerdict.Undecided;
                GoOnFrom(point);
            }

            return LinearizabilityVerdict.Violation;
        }

        /// <summary>The next call to take effect can be any that started before the first remaining call returned.</summary>
        private void GoOnFrom(Point point)
        {
            var horizon = RegisterCall.Never;
            for (var i = point.First; i < calls.Count && calls[i].Invoked <= horizon; i++)
            {
                if (!point.IsDone(i))
                    horizon = Math.Min(horizon, calls[i].Returned);
            }

            for (var i = point.First; i < calls.Count && calls[i].Invoked <= horizon; i++)
            {
                if (!point.IsDone(i) && Applies(calls[i], point.State, out var state))
                    _next.Add(point.With(i, state, isKnown: !calls[i].IsUnknown));
            }

            // The earliest is tried first: it is nearly always right.
            for (var i = _next.Count - 1; i >= 0; i--)
            {
                if (_met.Add(_next[i]))
                    _open.Push(_next[i]);
            }

            _next.Clear();
        }

        private static bool Applies(RegisterCall call, long state, out long next)
        {
            next = call.Kind switch
            {
                CallKind.Read => state,
                CallKind.Add => state + call.Argument,
                _ => call.Argument,
            };
            return call.Kind switch
            {
                CallKind.Add => call.IsUnknown || call.Observed == next,
                CallKind.Read => call.Observed == state,
                CallKind.CompareAndSet => call.Expected == state,
                _ => true,
            };
        }
    }

    /// <summary>
    /// A search state: the calls that have taken effect, and the resulting value. Few calls overlap, so the set is stored as a
    /// prefix plus a few bits, and a step costs the same in a long history as in a short one.
    /// </summary>
    /// <param name="First">The first call that has not taken effect.</param>
    /// <param name="Done">One bit for each call from there on, set if it has taken effect.</param>
    /// <param name="State">The register's value.</param>
    /// <param name="Left">The number of calls with a known outcome that have not taken effect.</param>
    private readonly record struct Point(int First, BigInteger Done, long State, int Left)
    {
        public bool IsDone(int call) => !((Done >> (call - First)) & BigInteger.One).IsZero;

        public Point With(int call, long state, bool isKnown)
        {
            var first = First;
            var done = Done | (BigInteger.One << (call - First));
            while (!done.IsEven)
            {
                first++;
                done = done >> 1;
            }
            return new Point(first, done, state, isKnown ? Left - 1 : Left);
        }
    }
}
