using System.Text;
using KvStore.Benchmarks.Capacity;
using KvStore.Benchmarks.Faults;
using KvStore.Benchmarks.Requests;
using KvStore.Core.Objects;
using KvStore.Redis.Commands.Dumps;

namespace KvStore.Benchmarks.Bulk;

/// <summary>`./kv bench bulk`: the time to load, list, move and restore all keys, beside the last release.</summary>
internal static class BulkBenchmark
{
    public const string ChildCommand = "bulk-child";

    internal static int Run(string[] arguments) => WithPlan(arguments, plan =>
    {
        if (!OperatingSystem.IsLinux()) throw new UsageException("This benchmark needs Linux.");
        if (plan is { HasBaseline: true, BesideCli: null }) LastRelease.Build();
        return Sandbox.Run(ChildCommand, arguments, isolate: false);
    });

    /// <summary>The entry point of the process that <see cref="Sandbox"/> starts.</summary>
    internal static int RunChild(string directory, string[] arguments) => WithPlan(arguments, plan =>
    {
        Sandbox.FollowParent();
        var machine = MachineFacts.Collect();
        Console.WriteLine($"{machine["cpu"]}, {machine["processors"]} processors, {plan.Keys:N0} keys, three nodes of 512 MiB.");
        WriteInput(directory, plan.Keys);
        var own = new BulkRun(plan, plan.Cli, directory, plan.Parts).Measure();
        var beside = plan.HasBaseline
            ? new BulkRun(plan, plan.BesideCli ?? BulkPlan.CliOf(LastRelease.App), directory, [.. plan.Parts.Except(["latency"])])
                .Measure()
            : [];
        Report.Heading("Seconds for all keys");
        Report.Row("work", "this build", LastRelease.Name, "times as fast", "target");
        Console.WriteLine("|---|---:|---:|---:|---:|");
        foreach (var (name, seconds, target) in own)
        {
            var before = beside.Find(other => other.Name == name)?.Seconds;
            Report.Row(name, $"{seconds:F1}", $"{before:F1}", $"{before / seconds:F1}", $"{target}");
        }
        return 0;
    });

    private static int WithPlan(string[] arguments, Func<BulkPlan, int> run) =>
        Options.Run("bulk", BulkPlan.Known, arguments, options => run(new BulkPlan(options)));

    /// <summary>Writes the same keys as commands and as an RDB file. They are shuffled, as in a file that Redis saves.</summary>
    private static void WriteInput(string directory, int keys)
    {
        var random = new Random(1);
        var numbers = Enumerable.Range(0, keys).ToArray();
        random.Shuffle(numbers);
        using var commands = new StreamWriter(Path.Combine(directory, BulkRun.CommandsFile), false, Encoding.ASCII, 1 << 20);
        using var file = File.Create(Path.Combine(directory, BulkRun.RdbFile), 1 << 20);
        using var rdb = new RdbWriter(() => throw new InvalidOperationException("Strings need no temporary file."));
        file.Write(rdb.Begin().Span);
        foreach (var number in numbers)
        {
            var key = Sessions.Key(number);
            var value = Sessions.Value(random);
            commands.Write($"*3\r\n$3\r\nSET\r\n${key.Length}\r\n{key}\r\n${value.Length}\r\n{value}\r\n");
            foreach (var chunk in rdb.Write(0, Encoding.ASCII.GetBytes(key), ObjectType.Bytes, Encoding.ASCII.GetBytes(value), 0))
                file.Write(chunk.Span);
        }
        file.Write(rdb.End().Span);
    }
}
