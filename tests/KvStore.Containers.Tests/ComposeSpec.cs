using Akka.Actor;
using Akka.Cluster.Tools.Client;
using Akka.Configuration;
using KvStore.Client;

namespace KvStore.Containers;

/// <summary>Follows docs/operations/containers.md on a real engine.</summary>
public sealed class ComposeSpec
{
    private static readonly ManualPage Manual = ManualPage.Named("containers.md");

    [Fact]
    public async Task A_cluster_serves_every_client_on_the_host_and_is_restored_grown_and_shrunk()
    {
        using var terminal = new Terminal("compose");
        await using var compose = new ComposeProject(terminal);
        await compose.CopyCheckout();

        Assert.Contains("\nOK\n", await terminal.Run(Manual.Block("docker compose up --build --wait")), StringComparison.Ordinal);

        Assert.Contains("\napple\n", await compose.Run(Manual.Block("kv console tls://")), StringComparison.Ordinal);
        var authority = Path.Combine(compose.Folder, "ca.pem");
        Assert.Equal("apple", await GetWithDotnetClient(authority));
        Assert.Equal("apple", await GetWithClusterClient(authority));
        await BackUpAndRestore(terminal, compose);
        await AddSixthNode(compose);
        await compose.Run(Manual.Block("kv leave --self"));
        await compose.UntilSafe(nodes: 5);
        Assert.Equal("apple", await compose.Redis("GET fruit"));
    }

    [Fact]
    public async Task The_volumes_and_certificates_of_the_previous_release_are_upgraded_one_node_at_a_time()
    {
        using var terminal = new Terminal("compose-upgrade");
        await using var compose = new ComposeProject(terminal);
        await compose.CopyCheckout();
        await compose.Run($"""
            git -C '{Programs.Root}' show {Images.PreviousRelease}:docker/compose.yaml > previous.yaml
            docker tag {await Images.Previous}:{Programs.Version} kvstore
            docker compose --file previous.yaml --profile backup up --detach --no-build
            docker compose exec n1 cat /tls/ca.pem > ca.pem
            """);
        await terminal.UntilPrints("cd docker && docker compose exec n1 kv-probe safe && echo safe", "safe");
        Assert.Equal("OK", await compose.Redis("SET fruit apple"));

        await compose.Run(Manual.Block("for node in n1"));

        await compose.UntilSafe(nodes: 5);
        var banners = (await compose.Run("docker compose logs n1 n2 n3 n4 n5")).Split('\n');
        Assert.Equal(5, banners.Count(line => line.Contains($"KvStore {Programs.Version} on", StringComparison.Ordinal)));
        Assert.Equal(5, banners.Count(line => line.Contains(", start 2", StringComparison.Ordinal)));
        Assert.Equal("apple", await GetWithDotnetClient(Path.Combine(compose.Folder, "ca.pem")));
    }

    private static async Task BackUpAndRestore(Terminal terminal, ComposeProject compose)
    {
        await compose.Run("docker compose --profile backup up --wait");
        await terminal.UntilPrints(
            "cd docker && docker compose exec backup kv restore /backups --dry-run --bucket default --as copy", "copy");

        await compose.Run(Manual.Block("docker volume rm kvstore_data-n1"));

        Assert.Equal("apple", await compose.Redis("GET fruit"));
        await compose.Run(Manual.Block("export KV_BACKUP=/backups/2"));
        await terminal.UntilPrints("cd docker && docker compose exec backup kv verify /backups/2 && echo intact", "intact");
    }

    private static async Task AddSixthNode(ComposeProject compose)
    {
        await compose.Edit("n4, n5]", "n4, n5, n6]");
        await compose.Edit("\"tls-n5:/tls/n5\"", "\"tls-n5:/tls/n5\", \"tls-n6:/tls/n6\"");
        await compose.Edit("data-n5: }", "data-n5: , tls-n6: , data-n6: }");
        await compose.Edit("\n  backup:\n", $"\n{Manual.Block("n6:\n")}  backup:\n");
        await compose.Run("docker compose up --detach n6");
        await compose.UntilSafe(nodes: 6);
    }

    private static async Task<string?> GetWithDotnetClient(string authority)
    {
        await using var client = await KvClient.ConnectAsync(
            ["127.0.0.1:4053", "127.0.0.1:4054"], new KvClientOptions { AuthorityFile = authority, Password = "secret" });
        return (await client.GetAsync("fruit")).Text;
    }

    private static async Task<string> GetWithClusterClient(string authority)
    {
        var tls = ConfigurationFactory.ParseString(
            $"akka.remote.dot-netty.tcp {{ enable-ssl = on, ssl.pem.ca = \"{authority}\" }}");
        using var system = ActorSystem.Create("app", tls.WithFallback(KvClient.Configuration));
        var contact = ActorPath.Parse("akka.ssl.tcp://kv@127.0.0.1:4053/system/receptionist");
        var cluster = system.ActorOf(ClusterClient.Props(ClusterClientSettings.Create(system).WithInitialContacts([contact])));
        var request = new ClusterClient.Send("/user/kv/coordinator", "auth default secret get fruit", localAffinity: true);
        return Assert.Single(await cluster.Ask<string[]>(request, Waiting.HangGuard));
    }
}
