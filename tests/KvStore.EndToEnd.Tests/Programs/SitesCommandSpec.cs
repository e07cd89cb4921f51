namespace KvStore.EndToEnd;

[Trait("Part", "programs")]
public sealed class SitesCommandSpec
{
    [Fact]
    public async Task An_operator_sees_the_consequences_reorders_the_sites_and_turns_them_off()
    {
        await using var cluster = await SiteCluster.Up(3, TestPorts.OffsetOf(nameof(SitesCommandSpec)), [0, 0, 0]);
        await Says("sites b a c", "the sites are b, a, c");
        await Says("status", "if site b (preferred, 1 node) is lost:");
        await Says("sites a b", "is in rack 'c'", exitCode: 1);
        await Says("sites a b c --of", "--of", exitCode: 2);

        await Says($"leave {NodeGroup.IdOf(3)}", "staged");
        await Says("plan", "afterwards, if site a (1 node) is lost: No acknowledged write is lost. Quorum writes stop");
        await Says("sites --off", "sites are off");
        await Says("sites", "has no sites");

        await cluster.Kill("c");
        await Says("sites a b c", $"have not confirmed it yet: {NodeGroup.IdOf(3)}", exitCode: 4);
        await Says("sites --off", $"have not confirmed it yet: {NodeGroup.IdOf(3)}", exitCode: 4);

        async Task Says(string command, string text, int exitCode = 0)
        {
            var ended = await Programs.Kv([.. command.Split(' '), "--node", $"127.0.0.1:{cluster.Group[1].Ports.Http}"]);
            Assert.True(ended.ExitCode == exitCode, $"{ended}");
            Assert.Contains(text, ended.Output + ended.Errors, StringComparison.Ordinal);
        }
    }
}
