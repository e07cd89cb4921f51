using System.Net;
using KvStore.Backups.Full;
using KvStore.Cli.LocalCluster;
using KvStore.Core.Identity;

namespace KvStore.Cli;

/// <summary>A command exits with 0 only if all of its work was done.</summary>
[Collection(nameof(JsonOutputSpec))]
public sealed class IncompleteWorkSpec : IAsyncLifetime
{
    private static readonly string Absent = FakeCluster.Ids[2];

    private FakeCluster _cluster = null!;

    public async Task InitializeAsync() => _cluster = await FakeCluster.Start();

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Theory]
    [InlineData("account disable app")]
    [InlineData("account drop app")]
    [InlineData("account alter app --role read")]
    [InlineData("account password remove app --json")]
    public async Task A_change_of_an_account_is_incomplete_until_every_member_has_applied_it(string line)
    {
        string[] unconfirmed = [Absent];
        _cluster.Reply = (_, _) => new { outcome = "done", unconfirmed };

        var (code, _, errors) = await _cluster.Kv(line);

        Assert.Equal(ExitCode.Unknown, code);
        Assert.Contains($"not applied yet at node {Absent[..8]}", errors, StringComparison.Ordinal);

        unconfirmed = [];
        Assert.Equal(ExitCode.Done, (await _cluster.Kv(line)).Code);
    }

    [Theory]
    [InlineData("account disable app --json")]
    [InlineData("bucket create carts --json")]
    public async Task The_outcome_of_a_change_is_done_only_if_every_member_has_applied_it(string line)
    {
        string[] unconfirmed = [Absent];
        _cluster.Reply = (_, request) => IsRead(request) ? null : new { outcome = "done", unconfirmed };
        Assert.Contains("\"outcome\":\"incomplete\"", (await _cluster.Kv(line)).Output, StringComparison.Ordinal);

        unconfirmed = [];
        Assert.Contains("\"outcome\":\"done\"", (await _cluster.Kv(line)).Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("bucket create carts")]
    [InlineData("bucket empty carts --yes")]
    [InlineData("sites a b c")]
    public async Task A_change_that_a_member_has_not_confirmed_is_incomplete(string line)
    {
        var message = $"These nodes have not confirmed it yet: {Absent}.";
        _cluster.Reply = (_, request) => IsRead(request) ? null : new { outcome = "done", message };

        var (code, _, errors) = await _cluster.Kv(line);

        Assert.Equal(ExitCode.Unknown, code);
        Assert.Contains(message, errors, StringComparison.Ordinal);

        message = "";
        Assert.Equal(ExitCode.Done, (await _cluster.Kv(line)).Code);
    }

    [Theory]
    [InlineData(false, ExitCode.Unknown)]
    [InlineData(true, ExitCode.Done)]
    public async Task A_purge_is_incomplete_while_the_logs_keep_the_id(bool isTrimmed, int exitCode)
    {
        _cluster.Reply = (_, _) => new { found = true, complete = true, logs_trimmed = isTrimmed };

        Assert.Equal(exitCode, (await _cluster.Kv("journal purge order-1 --yes")).Code);
    }

    [Fact]
    public async Task A_repair_in_a_script_waits_and_reports_the_damage_that_remains()
    {
        _cluster.Reply = (_, request) => IsRead(request) ? new { repair = "idle", damaged = 1 } : new { repair = "scrubbing" };

        Assert.Equal(ExitCode.Failed, (await _cluster.Kv("repair --json")).Code);
    }

    [Fact]
    public async Task A_repair_waits_until_all_copies_have_been_compared()
    {
        var polls = new int[FakeCluster.Ids.Length];
        _cluster.Reply = (node, request) => request switch
        {
            "GET /v1/anti-entropy" => new { repair = "idle", pairs = 2, equal = Math.Min(polls[node]++, 2) },
            "GET /v1/ring" => null,
            _ => new { repair = "scrubbing", pairs = 2 },
        };

        Assert.Equal(ExitCode.Done, (await _cluster.Kv("repair --wait")).Code);
        Assert.All(polls, count => Assert.Equal(3, count));
    }

    [Fact]
    public async Task A_repair_fails_if_copies_cannot_be_compared_with_an_unreachable_member()
    {
        _cluster.Reply = (_, request) => request switch
        {
            "GET /v1/anti-entropy" => new { repair = "idle", pairs = 2, equal = 1 },
            "GET /v1/ring" => new { members = new[] { new { node_id = Absent, status = "valid", reachable = false } } },
            _ => new { repair = "scrubbing", pairs = 2 },
        };

        var (code, _, errors) = await _cluster.Kv("repair --wait");

        Assert.Equal(ExitCode.Failed, code);
        Assert.Contains("has compared only 1 of 2", errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("leaving", true, ExitCode.Failed)]
    [InlineData("leaving", false, ExitCode.Done)]
    [InlineData("removing", true, ExitCode.Failed)]
    [InlineData("removing", false, ExitCode.Done)]
    [InlineData("joining", false, ExitCode.Failed)]
    [InlineData("joining", true, ExitCode.Done)]
    public async Task Waiting_for_a_ring_change_fails_if_it_is_cancelled(string status, bool isMemberAfterwards, int exitCode)
    {
        var polls = 0;
        object[] before = [new { node_id = Absent, status }];
        object[] after = isMemberAfterwards ? [new { node_id = Absent, status = "valid" }] : [];
        _cluster.Reply = (_, request) => request != "GET /v1/ring" ? null
            : polls++ == 0 ? new { changing = true, members = before }
            : new { changing = false, members = after };

        Assert.Equal(exitCode, (await _cluster.Kv("commit --wait --json")).Code);
    }

    [Theory]
    [InlineData("out of reach", ExitCode.Failed)]
    [InlineData("not found", ExitCode.Done)]
    public async Task An_explanation_is_incomplete_without_the_reply_of_a_primary(string answer, int exitCode)
    {
        _cluster.Reply = (_, _) => new { copies = new[] { new { node_id = Absent, role = "primary", answer } } };

        Assert.Equal(exitCode, (await _cluster.Kv("explain fruit")).Code);
    }

    [Theory]
    [InlineData("at_risk", ExitCode.Failed, "false")]
    [InlineData("degraded", ExitCode.Done, "true")]
    public async Task A_cluster_whose_data_is_at_risk_is_not_healthy(string safety, int exitCode, string isHealthy)
    {
        _cluster.Safety = safety;

        var (code, output, _) = await _cluster.Kv("status --json");

        Assert.Equal(exitCode, code);
        Assert.Contains($"\"healthy\":{isHealthy}", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_local_cluster_is_not_healthy_without_a_member_that_has_no_directory()
    {
        var folder = Directory.CreateTempSubdirectory("kv-test-");
        var ports = _cluster.Places.Select(place => IPEndPoint.Parse(place).Port).ToList();
        var nodes = FakeCluster.Ids[..2].Select((id, i) => new LocalNode(i + 1, id, 1, 1, ports[i], Pid: 0, ProcessStarted: 0));
        ClusterDirectory.At(folder.FullName).Save(new ClusterLayout([.. nodes], IsFounded: true));
        _cluster.Unreachable = Absent;

        var (code, output, _) = await JsonOutputSpec.Kv("status", "--data", folder.FullName);

        folder.Delete(recursive: true);
        Assert.Equal(ExitCode.Failed, code);
        Assert.Matches($"out of reach\\s+{Absent}", output);
    }

    [Fact]
    public async Task A_listing_fails_if_no_backup_has_finished()
    {
        var folder = Directory.CreateTempSubdirectory("kv-test-");
        BackupWriter.Open(folder.FullName, new ClusterId(1, 2)).Dispose();

        var (code, _, errors) = await JsonOutputSpec.Kv("backup", folder.FullName, "--list");
        folder.Delete(recursive: true);

        Assert.Equal(ExitCode.Failed, code);
        Assert.Contains("has no finished backup", errors, StringComparison.Ordinal);
    }

    private static bool IsRead(string request) => request.StartsWith("GET", StringComparison.Ordinal);
}
