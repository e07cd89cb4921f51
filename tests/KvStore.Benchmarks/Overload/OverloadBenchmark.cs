using KvStore.Benchmarks.Faults;
using KvStore.Benchmarks.Requests;

namespace KvStore.Benchmarks.Overload;

/// <summary>`./kv bench overload`: 40,000 writes in flight on three nodes, while another client sends single writes.</summary>
internal static class OverloadBenchmark
{
    public const string ChildCommand = "overload-child";

    private static readonly string[] Policies = ["siblings", "lww", "strong"];

    private static readonly Options.Option[] Known =
    [
        new("policies", "LIST", string.Join(',', Policies), "the policies of the buckets"),
        new("seconds", "S", "60", "length of the lasting overload in each policy"),
        new("rounds", "N", "6", "rounds of three lighter loads and the overload, which give the ratios"),
        new("slice", "S", "2", "length of each load in a round"),
        new("warmup", "S", "20", "unmeasured load on each new cluster"),
        new("no-baseline", null, "off", $"leave out release {LastRelease.Name}"),
        .. RequestsPlan.Known.Where(option => option.Name is "app" or "beside" or "keys" or "port-offset"),
    ];

    internal static int Run(string[] arguments) => Options.Run("overload", Known, arguments, options =>
    {
        if (!OperatingSystem.IsLinux()) throw new UsageException("This benchmark needs Linux.");
        if (options.Text("policies").Split(',').Except(Policies).FirstOrDefault() is { } unknown)
            throw new UsageException($"There is no policy '{unknown}'; --help lists them.");
        if (!options.Flag("no-baseline") && options.Text("beside").Length == 0) LastRelease.Build();
        return Sandbox.Run(ChildCommand, arguments, isolate: false);
    });

    /// <summary>The entry point of the process that <see cref="Sandbox"/> starts.</summary>
    internal static int RunChild(string directory, string[] arguments) => Options.Run("overload", Known, arguments, options =>
    {
        Sandbox.FollowParent();
        var run = new OverloadRun(options, directory);
        Console.WriteLine(OverloadRun.Head);
        run.Print(Testbed.ThisBuild, RequestsPlan.AppOf(options));
        var beside = options.Text("beside") is { Length: > 0 } given ? Path.GetFullPath(given) : LastRelease.App;
        if (!options.Flag("no-baseline")) run.Print(LastRelease.Name, beside);
        return 0;
    });
}
