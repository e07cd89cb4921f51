using System.Diagnostics;

namespace KvStore.Client.Tests;

/// <summary>examples/QuickStart as a process of its own, when a request fails.</summary>
[Trait("Run", "Release")]
public sealed class QuickStartFailureSpec(SmallCluster cluster) : IClassFixture<SmallCluster>
{
    [Fact]
    public async Task The_quick_start_program_reports_the_problem_and_exits_with_1()
    {
        await using var client = await KvClient.ConnectAsync([cluster.ContactPoint(0)], SmallCluster.WithLongTimeouts);
        Assert.True((await client.Hash("fruit").SetAsync("kind", "plum")).IsDone);

        using var process = Process.Start(
            new ProcessStartInfo("dotnet", [ExampleProgram.PathOf("QuickStart"), cluster.ContactPoint(1)])
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            })!;
        var output = process.StandardOutput.ReadToEndAsync();
        var errors = process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync();

        Assert.Equal((1, "overwrite: WrongType\n"), (process.ExitCode, await output));
        Assert.StartsWith("The key holds a hash", await errors, StringComparison.Ordinal);
    }
}
