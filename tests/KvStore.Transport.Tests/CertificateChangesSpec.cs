using KvStore.Transport.Connections;
using KvStore.Transport.Tls;

namespace KvStore.Transport.Tests;

/// <summary>Tests that remoting follows changed certificate files and revocations without a restart.</summary>
public sealed class CertificateChangesSpec : IDisposable
{
    private readonly TestAuthority _old = new("old"), _new = new("new");

    public void Dispose()
    {
        _old.Dispose();
        _new.Dispose();
    }

    [Fact]
    public async Task A_revoked_node_loses_its_connections_and_returns_with_a_renewed_certificate()
    {
        await using var here = Start("here");
        await using var there = Start("there");
        var (connection, peer) = await Connect(here, there);
        await Tls(there).Trusted.OnRevocations(certificate => certificate.SerialNumber == peer.Certificate!.SerialNumber);
        await connection.Read(_ => { }).WaitAsync(TestSystem.Timeout);
        Assert.Null((await Transport(here).Connections.OpenConnection(there.Address, "link", 1024)).DirectConnection);
        await there.Says("CN=here, signed by CN=old below, has been revoked");

        _old.Settings("here");
        Tls(here).Watch.Check();
        Assert.Equal(PeerKind.Node, (await Connect(here, there)).Peer.Kind);
    }

    [Fact]
    public async Task A_renewed_certificate_replaces_the_old_one_on_open_connections()
    {
        await using var here = Start("here");
        await using var there = Start("there");
        var (connection, before) = await Connect(here, there);
        _old.Settings("here");
        Tls(here).Watch.Check();
        var (later, after) = await Connect(here, there);
        await connection.Read(_ => { }).WaitAsync(TestSystem.Timeout);
        await here.Says("No connection to a node uses");
        Assert.NotEqual(before.Certificate!.SerialNumber, after.Certificate!.SerialNumber);
        Assert.True(later.Channel.Stream.CanWrite);
    }

    [Fact]
    public async Task A_connection_ends_when_its_authority_is_no_longer_trusted()
    {
        await using var here = Start("here");
        var file = _old.FileOf("there");
        await using var there = Start("there");
        var (connection, _) = await Connect(here, there);
        _new.Settings("there");
        File.Copy(_new.FileOf("there"), file, overwrite: true);
        Tls(there).Watch.Check();
        await connection.Read(_ => { }).WaitAsync(TestSystem.Timeout);
        await there.Says("Closing the connections of CN=here: its authority is no longer trusted");
    }

    [Fact]
    public async Task A_damaged_file_or_one_that_does_not_trust_itself_is_reported_and_changes_nothing()
    {
        await using var here = Start("here");
        await using var there = Start("there");
        await File.WriteAllTextAsync(_old.FileOf("there"), "half a file");
        await ReportsAfterTwoChecks("cannot be read as a PKCS #12 file");
        _old.Settings("there", trusts: _new);
        await ReportsAfterTwoChecks("its authority is not among the trusted ones");

        async Task ReportsAfterTwoChecks(string problem)
        {
            Tls(there).Watch.Check();
            Tls(there).Watch.Check();
            Assert.Contains("keeps its previous certificates", await there.Says(problem), StringComparison.Ordinal);
            Assert.Equal(PeerKind.Node, (await Connect(here, there)).Peer.Kind);
        }
    }

    /// <summary>These tests leave connections unread, so a shutdown would wait for all of its flush timeout.</summary>
    private TestSystem Start(string name) => new(settings: $"{_old.Settings(name)}\nakka.remote.flush-wait-on-shutdown = 50ms");

    private static SocketTransport Transport(TestSystem system) => SocketTransport.Of(system.System)!;

    private static TlsHandshake Tls(TestSystem system) => Transport(system).Tls!;

    /// <summary>Returns the connecting end, and what the other end knows of it.</summary>
    private static async Task<(DirectConnection Connection, PeerCredentials Peer)> Connect(TestSystem from, TestSystem to)
    {
        var accepted = new TaskCompletionSource<DirectConnection>();
        Transport(to).Connections.Answer("link", 1024, accepted.SetResult);
        var result = await Transport(from).Connections.OpenConnection(to.Address, "link", 1024);
        return (result.DirectConnection!, (await accepted.Task.WaitAsync(TestSystem.Timeout)).Channel.Peer);
    }
}
