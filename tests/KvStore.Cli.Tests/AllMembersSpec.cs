using KvStore.Cli.Backups;
using KvStore.Cli.LocalCluster;
using KvStore.Cli.Nodes;
using KvStore.Cli.Upgrades;

namespace KvStore.Cli;

/// <summary>A command that is given one address, also that of a load balancer, reaches every member.</summary>
[Collection(nameof(JsonOutputSpec))]
public sealed class AllMembersSpec : IAsyncLifetime
{
    private FakeCluster _cluster = null!;

    private ClusterAccess Balanced =>
        ClusterAccess.Named(_cluster.Balancer, isTls: false, ClusterDirectory.At(Path.GetTempPath()));

    public async Task InitializeAsync() => _cluster = await FakeCluster.Start();

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Theory]
    [InlineData("stats", "GET /v1/stats")]
    [InlineData("hints", "GET /v1/hints")]
    [InlineData("anti-entropy", "GET /v1/anti-entropy")]
    [InlineData("transfers --json", "GET /v1/ring/transfers")]
    [InlineData("repair", "POST /v1/repair")]
    [InlineData("compact", "POST /v1/compaction")]
    [InlineData("audit", "GET /v1/audit")]
    public async Task A_command_for_each_node_covers_all_members_behind_a_load_balancer(string line, string request)
    {
        Assert.Equal(ExitCode.Done, (await _cluster.Kv(line, _cluster.Balancer)).Code);
        Assert.Equal([0, 1, 2], _cluster.ReceiversOf(request));
    }

    [Theory]
    [InlineData("stats")]
    [InlineData("hints")]
    [InlineData("repair")]
    [InlineData("compact")]
    public async Task A_member_that_does_not_answer_fails_the_command_unless_one_node_was_asked_for(string line)
    {
        _cluster.Advertised[2] = _cluster.Closed;

        var (code, _, errors) = await _cluster.Kv(line);

        Assert.Equal(ExitCode.Failed, code);
        Assert.Contains("--this-node", errors, StringComparison.Ordinal);

        _cluster.Requests.Clear();
        Assert.Equal(ExitCode.Done, (await _cluster.Kv($"{line} --this-node", _cluster.Places[1])).Code);
        Assert.Equal([1], _cluster.ReceiversOf(""));
    }

    [Fact]
    public async Task A_node_whose_advertised_address_is_closed_is_reached_at_the_given_one()
    {
        _cluster.Advertised[0] = _cluster.Closed;

        Assert.Equal(ExitCode.Done, (await _cluster.Kv("stats")).Code);
        Assert.Equal([0, 1, 2], _cluster.ReceiversOf("GET /v1/stats"));
    }

    [Fact]
    public async Task Only_the_named_node_may_delete_unreadable_data()
    {
        await _cluster.Kv("repair --accept-risk", _cluster.Places[1]);

        Assert.Equal([0, 1, 2], _cluster.ReceiversOf("POST /v1/repair"));
        Assert.Equal([1], _cluster.ReceiversOf("POST /v1/repair?scrub=true&acceptRisk=true"));
    }

    [Fact]
    public async Task A_backup_behind_a_load_balancer_uses_the_address_of_each_node()
    {
        using var endpoints = await MemberEndpoints.Open(Balanced, CancellationToken.None);

        var members = await endpoints.Find(CancellationToken.None);

        Assert.Equal(_cluster.Places, members.Select(node => endpoints[node].Place));
    }

    [Fact]
    public async Task A_backup_finds_the_members_of_a_cold_copy_that_has_been_put_back()
    {
        _cluster.RingEpoch = "1.9";
        _cluster.Members = FakeCluster.Ids[..2];
        using var endpoints = await MemberEndpoints.Open(Balanced, CancellationToken.None);
        Assert.Equal(2, (await endpoints.Find(CancellationToken.None)).Count);

        _cluster.RingEpoch = "1.4";
        _cluster.Members = FakeCluster.Ids;

        Assert.Equal(3, (await endpoints.Find(CancellationToken.None)).Count);
    }

    [Fact]
    public async Task The_upgrade_check_behind_a_load_balancer_asks_each_node()
    {
        var facts = await new UpgradeSurvey(Balanced, asksOthers: true).Take(CancellationToken.None);

        Assert.Equal(FakeCluster.Ids, facts.Members.Where(member => member.Reported is not null).Select(member => member.Id));
        Assert.Equal([0, 1, 2], _cluster.ReceiversOf("GET /v1/hints"));
    }
}
