using System.Runtime.InteropServices;
using System.Text;

namespace KvStore.Parsers;

/// <summary>
/// Checks that a parser's work and allocations grow in proportion to its input, whether it accepts or refuses it. Each dimension
/// grows in steps of ten. Work is the thread's processor time, compared only with that of the previous step.
/// </summary>
internal static class InputGrowth
{
    /// <summary>A step may cost this many times the previous one, for doubling buffers and caches. A square costs 100.</summary>
    private const int Factor = 40;

    /// <summary>Costs below these are never reported: a longer input may get further before it is refused.</summary>
    private const int FreeBytes = 256 << 10, FreeBytesPerByte = 200, FreeNanoseconds = 20_000_000, FreeNanosecondsPerByte = 500;

    private static readonly int MaxInputBytes = TestLength.Of(1 << 20, 40 << 20);

    /// <summary>Repeats one or two seeded parts of valid inputs, which needs no knowledge of their format.</summary>
    public static void CheckMutations(IReadOnlyList<byte[]> valid, Action<byte[]> read)
    {
        var failures = new List<string?>();
        for (var seed = 0; seed < TestLength.Of(6, 500); seed++)
        {
            var random = new Random(seed);
            var text = Encoding.Latin1.GetString(valid[random.Next(valid.Count)]);
            var start = random.Next(text.Length + 1);
            var end = Math.Min(text.Length, start + random.Next(1, 12));
            var second = random.Next(end, text.Length + 1);
            var last = Math.Min(text.Length, second + random.Next(8));
            string[] parts = seed == 0
                ? ["", text, ""]
                : [text[..start], text[start..end], text[end..second], text[second..last], text[last..]];
            failures.Add(Grow($"seed {seed}", times => Expand(parts, _ => times, isNumbered: false), read, 10_000));
        }
        Report(failures);
    }

    /// <summary>Grows each dimension of a template alone, each with a seeded other one, and all together.</summary>
    /// <param name="template">Text between backticks is repeated, with its number in place of each tilde.</param>
    /// <param name="read">Parses or refuses an input.</param>
    /// <param name="usualTimes">The most repetitions, except in the long form.</param>
    public static void Check(string template, Action<byte[]> read, int usualTimes = 10_000)
    {
        var parts = template.Split('`');
        var random = new Random(template.Length);
        var dimensions = Enumerable.Range(0, parts.Length / 2).Select(number => 1 << number).ToList();
        var sets = dimensions.SelectMany(one => new[] { one, one | dimensions[random.Next(dimensions.Count)] });
        Report(sets.Append(dimensions.Sum()).Distinct().Select(set => Grow(
            $"dimensions {set:B} (from the right) of {template}",
            times => Expand(parts, dimension => (set & (1 << dimension)) == 0 ? 1 : times, isNumbered: true),
            read, TestLength.Of(usualTimes, 10_000_000))));
    }

    /// <summary>Returns a description if the cost of an input is out of proportion to that of a tenth of it.</summary>
    public static string? Compare(Action tenth, Action whole, int inputBytes)
    {
        var small = default(Cost);
        var large = new Cost(long.MaxValue, long.MaxValue);
        // The least of several runs excludes compilation and the filling of pools.
        for (var run = 0; run < 4; run++)
        {
            var next = Measure(whole);
            large = new Cost(Math.Min(large.Bytes, next.Bytes), Math.Min(large.Nanoseconds, next.Nanoseconds));
            if (IsInProportion()) return null;
            small = Measure(tenth);
            if (IsInProportion()) return null;
        }
        return $"{large} for {inputBytes} bytes, and {small} for a tenth";

        bool IsInProportion() =>
            large.Bytes <= Math.Max(Factor * small.Bytes, FreeBytes + ((long)FreeBytesPerByte * inputBytes))
            && large.Nanoseconds
                <= Math.Max(Factor * small.Nanoseconds, FreeNanoseconds + ((long)FreeNanosecondsPerByte * inputBytes));
    }

    private static void Report(IEnumerable<string?> failures)
    {
        if (string.Join('\n', failures.OfType<string>()) is { Length: > 0 } text) Assert.Fail(text);
    }

    private static string? Grow(string name, Func<int, byte[]> inputOf, Action<byte[]> read, int maxTimes)
    {
        var tenth = inputOf(1);
        for (var times = 10; times <= maxTimes && 10L * tenth.Length <= MaxInputBytes; times *= 10)
        {
            var whole = inputOf(times);
            if (Compare(() => read(tenth), () => read(whole), whole.Length) is { } costs) return $"{costs}: {times} x {name}";
            tenth = whole;
        }
        return null;
    }

    /// <summary>Every second part is a dimension.</summary>
    private static byte[] Expand(string[] parts, Func<int, int> timesOf, bool isNumbered)
    {
        var text = new StringBuilder();
        for (var part = 0; part < parts.Length; part++)
        {
            var times = part % 2 == 0 ? 1 : timesOf(part / 2);
            var pieces = parts[part].Split('~');
            if (!isNumbered || pieces.Length == 1) text.Insert(text.Length, parts[part], times);
            else for (var number = 1; number <= times; number++) text.AppendJoin($"{number}", pieces);
        }
        return Encoding.Latin1.GetBytes(text.ToString());
    }

    private static Cost Measure(Action action)
    {
        var bytes = GC.GetAllocatedBytesForCurrentThread();
        var paused = GC.GetTotalPauseDuration();
        var began = ThreadNanoseconds();
        action();
        var work = ThreadNanoseconds() - began - (long)(GC.GetTotalPauseDuration() - paused).TotalNanoseconds;
        return new Cost(GC.GetAllocatedBytesForCurrentThread() - bytes, Math.Max(0, work));
    }

    /// <summary>Only Linux compares work.</summary>
    private static long ThreadNanoseconds()
    {
        const int threadClock = 3;
        var time = new nint[2];
        return OperatingSystem.IsLinux() && GetTime(threadClock, time) == 0 ? (time[0] * 1_000_000_000L) + time[1] : 0;
    }

    [DllImport("libc", EntryPoint = "clock_gettime")]
    private static extern int GetTime(int clock, [Out] nint[] time);

    private readonly record struct Cost(long Bytes, long Nanoseconds);
}
