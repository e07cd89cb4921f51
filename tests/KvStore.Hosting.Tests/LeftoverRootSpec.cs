using Akka.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace KvStore.Hosting.Tests;

/// <summary>Tests a restart after the CA was replaced, and the root of the old intermediate CA was left in the CA file.</summary>
public sealed class LeftoverRootSpec
{
    private const string Check = "kvstore-node";

    [Theory]
    [Trait("Run", "Release")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_node_does_not_start_until_the_root_is_removed(bool isRemoting)
    {
        using var first = new TestAuthority("first");
        using var second = new TestAuthority("second");
        using var third = new TestAuthority("third");
        await using var group = new HostGroup(1);
        var files = Path.Combine(group.Folder, "node").Replace('\\', '/');
        if (isRemoting) SecureRemoting(group, files);
        else SecurePorts(group[0].Options!, files);
        IssueBy(first);
        await StartUntilHealthy();
        await group.Stop();
        await AssertRefusesLeftover(first, replacement: second);

        // The node also remembers a root that it has only seen in a reload.
        await StartUntilHealthy();
        IssueBy(third);
        await group.UntilLogged("reloaded");
        await group.Stop();
        await AssertRefusesLeftover(third, replacement: first);
        await StartUntilHealthy();

        async Task StartUntilHealthy()
        {
            await group.Start();
            await group[0].UntilHealth(Check, HealthStatus.Healthy);
        }

        void IssueBy(TestAuthority root) =>
            root.IssueBy(group.Folder, "node", "team", TestAuthority.ServerUse, TestAuthority.ClientUse);

        async Task AssertRefusesLeftover(TestAuthority leftover, TestAuthority replacement)
        {
            IssueBy(replacement);
            File.AppendAllText($"{files}.ca.pem", $"\n{leftover.Pem}");
            var refusal = isRemoting
                ? (await Assert.ThrowsAnyAsync<Exception>(group[0].Start)).Message
                : await WhyPortsStayClosed(group[0]);
            Assert.Contains("would trust everything that it signs", refusal, StringComparison.Ordinal);
            IssueBy(replacement);
        }
    }

    /// <summary>The ports open after the host has started, so only the health check reports their failure.</summary>
    private static async Task<string?> WhyPortsStayClosed(TestHost host)
    {
        await host.Start();
        await HangGuard.Until(async () => (await host.Health(Check)).Exception is not null, "the start fails");
        var health = await host.Health(Check);
        await host.Stop();
        return health.Description;
    }

    private static void SecurePorts(KvStoreOptions options, string files)
    {
        options.HttpPort = FreePorts.Next();
        options.Tls = new() { Certificate = $"{files}.pem", Key = $"{files}.key", Authority = $"{files}.ca.pem" };
    }

    private static void SecureRemoting(HostGroup group, string files)
    {
        var settings = $$"""
            akka.cluster.seed-nodes = ["akka.ssl.tcp://shop@{{group[0].Address}}"]
            akka.remote.dot-netty.tcp {
              enable-ssl = on
              ssl.pem { certificate = "{{files}}.pem", key = "{{files}}.key", ca = "{{files}}.ca.pem" }
            }
            """;
        group.Application = (akka, _) => akka.AddHocon(settings, HoconAddMode.Prepend);
    }
}
