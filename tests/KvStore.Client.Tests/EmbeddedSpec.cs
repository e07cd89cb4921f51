using System.Diagnostics;

namespace KvStore.Client.Tests;

/// <summary>The store inside an application's own cluster: the program under examples/ as a process of its own.</summary>
[Trait("Run", "Release")]
public sealed class EmbeddedSpec
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    [Fact]
    public async Task Downing_a_member_in_the_application_does_not_change_the_ring()
    {
        var program = ExampleProgram.PathOf("Embedded");
        var ports = Enumerable.Range(0, 3).Select(_ => $"{FreePorts.Next()}").ToList();
        using var process = Process.Start(new ProcessStartInfo("dotnet", [program, .. ports])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var output = process.StandardOutput.ReadToEndAsync();
        var errors = process.StandardError.ReadToEndAsync();
        try
        {
            await process.WaitForExitAsync().WaitAsync(Timeout);
        }
        finally
        {
            process.Kill(entireProcessTree: true);
        }

        Assert.Equal("", await errors);
        Assert.Equal(
            """
            the store has 3 nodes
            fruit is apple
            the cluster has 2 members, the store's ring 3
            fruit is apple

            """, await output);
        Assert.Equal(0, process.ExitCode);
    }
}
