using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Registers;
using KvStore.Core.Tests.Checking;

namespace KvStore.Core.Tests.Registers;

/// <summary>
/// A client of leaders that runs one operation at a time, usually through the first node and sometimes through a random one. If
/// the outcome is unknown, it retries with the same id, possibly through another node. Each client numbers its requests.
/// </summary>
internal sealed class LeaderClient(RegisterWorld world, IReadOnlyList<LeaderNode> leaders, ulong session, int operations)
    : IWorldClient
{
    /// <summary>The maximum difference between two clocks. A value may expire that much early.</summary>
    public const int MaxSkew = 60;

    private static long _values;
    private int _left = operations;
    private long _invoked;
    private long _lastSeen;
    private ulong _sequence;
    private int _tries;
    private int _attempt;
    private bool _isPending;
    private bool _mayBeApplied;
    private TestFunction _function = new(CallKindOf.Get);

    public bool IsFinished => _left == 0 && !_isPending;

    public void Next()
    {
        if (_left == 0)
            return;
        _left--;
        (_isPending, _mayBeApplied, _tries) = (true, false, 0);
        _sequence++;
        _invoked = world.Tick();
        var value = 1_000 * Interlocked.Increment(ref _values);
        _function = world.Random.Next(8) switch
        {
            0 or 1 or 2 => new TestFunction(CallKindOf.Get),
            3 => new TestFunction(CallKindOf.Set, value, Lives: world.Random.Next(2) * (40 + world.Random.Next(100))),
            4 => new TestFunction(CallKindOf.Set),
            5 => new TestFunction(CallKindOf.Swap, value, _lastSeen),
            _ => new TestFunction(CallKindOf.Add, 1),
        };
        Try();
    }

    public void Wake()
    {
        if (_isPending)
            OnResult(RegisterResult.Unknown(RegisterFailure.NoMajority), _attempt);
    }

    public void GiveUp()
    {
        if (_isPending)
            Record(RegisterCall.Never, 0, isChange: true);
    }

    private void Try()
    {
        if (!_isPending)
            return;
        _tries++;
        var attempt = ++_attempt;
        var leader = leaders[world.Random.Next(3) == 0 ? world.Random.Next(leaders.Count) : 0];
        if (world.Random.Next(40) == 0)
            leader.Die();
        var (request, function, isRepeat, settled) = (new RequestId(session, _sequence), _function, _mayBeApplied, _sequence - 1);
        world.Later(() => leader.Run(request, function, isRepeat, settled, result => OnResult(result, attempt)));
        world.MuchLater(() => OnResult(RegisterResult.Unknown(RegisterFailure.NoMajority), attempt));
    }

    private void OnResult(RegisterResult result, int attempt)
    {
        if (!_isPending || attempt != _attempt)
            return;
        if (result.Answer is (long value, bool isChange))
        {
            Record(world.Tick(), value, isChange);
        }
        else
        {
            _mayBeApplied |= result.Status == RequestResult.Unknown;
            if (_tries < 5)
            {
                _attempt++;
                world.Later(Try);
                return;
            }

            if (_mayBeApplied)
                Record(RegisterCall.Never, 0, isChange: true);
        }

        _isPending = false;
        world.Later(Next);
    }

    private void Record(long returned, long value, bool isChange)
    {
        if (!isChange || _function.IsRead)
        {
            world.History.Add(RegisterCall.Read(_invoked, returned, _lastSeen = value));
            return;
        }

        world.History.Add(_function.Kind switch
        {
            CallKindOf.Set => RegisterCall.Write(_invoked, returned, _function.Argument),
            CallKindOf.Swap => RegisterCall.Swap(_invoked, returned, _function.Expected, _function.Argument),
            _ => RegisterCall.Add(_invoked, returned, _function.Argument, value),
        });
        // The value expires once, at some time from then on.
        if (_function.Lives > 0)
            world.History.Add(RegisterCall.Swap(_invoked + _function.Lives - MaxSkew, RegisterCall.Never, _function.Argument, 0));
    }
}
