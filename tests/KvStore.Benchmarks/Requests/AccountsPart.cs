using System.Security.Cryptography;

namespace KvStore.Benchmarks.Requests;

/// <summary>
/// Measures the cost of checking rights: GET and SET as an account with patterns, and as <c>default</c>, on the same nodes.
/// </summary>
internal static class AccountsPart
{
    private const string Account = "limited";

    /// <summary>The pattern that matches is the last of its kind, and one before it is a general glob.</summary>
    private static readonly string[] Rules =
        ["on", "+@role-write", "bucket=orders", "bucket=app-*", "bucket=default", "~session:*", "~user:*:cart", "~key:*"];

    public static void Print(Testbed testbed)
    {
        var plan = testbed.Plan;
        var cluster = testbed.SharedCluster();
        var password = RandomNumberGenerator.GetHexString(32);
        using (var admin = new RespConnection(cluster.Endpoints[0]) { ReplyWithin = TimeSpan.FromSeconds(30) })
        {
            if (admin.Call(["ACL", "SETUSER", Account, $">{password}", .. Rules]).Error is { } error)
                throw new IOException($"The account was not created: {error}");
        }
        Workload[] loads = [Workload.Concurrent, Workload.Pipelined with { ReadPercent = 95 }];
        cluster.WarmUp([.. loads.Select(Limited), .. loads], plan.WarmUp / 2);
        Report.ComparisonHead("`GET` and `SET` as an account with bucket and key patterns", "with patterns", "`default`");
        foreach (var load in loads)
        {
            var pair = Rounds.Alternate(plan.Rounds, () => cluster.Measure(Limited(load)), () => cluster.Measure(load));
            Report.Compare(load.Title, Figure.Rate, pair);
            Report.Compare("", Figure.Cpu, pair);
            Report.Compare("", Figure.Garbage, pair);
        }
        Report.Errors(cluster);

        Workload Limited(Workload load) => load with { Login = $"{Account} {password}" };
    }
}
