namespace KvStore.Transport.Tests;

/// <summary>
/// Tests invalid certificates, on a member's port and from a connecting peer. The system that sees one refuses it, logs its name
/// once, and keeps communicating with the others.
/// </summary>
public sealed class BadCertificatesSpec : IDisposable
{
    private readonly TestAuthority _ours = new("ours"), _strange = new("strange");

    /// <summary>The defect of a certificate.</summary>
    public enum Fault
    {
        Strange,
        Expired,
        ForClientsAlone,
        ForServersAlone,
    }

    public static TheoryData<Fault> Faults => new(Enum.GetValues<Fault>());

    public void Dispose()
    {
        _ours.Dispose();
        _strange.Dispose();
    }

    [Theory]
    [MemberData(nameof(Faults))]
    [Trait("Run", "Release")]
    public async Task A_bad_certificate_on_the_port_of_a_member_is_refused_by_connecting_peers(Fault fault)
    {
        await using var here = new TestSystem(settings: _ours.Settings("here"));
        await using var friend = new TestSystem(settings: _ours.Settings("friend"));
        await here.Reaches(friend);
        var port = FreePorts.Next();
        await using (var member = new TestSystem(port: port, settings: _ours.Settings("member")))
            await here.Reaches(member);
        await using var impostor = new TestSystem(port: port, settings: Settings(fault));
        Assert.Contains(Words(fault), await here.SaysWhenCalling(impostor, "Closed the connection to"), StringComparison.Ordinal);
        await StaysOut(impostor, here, friend);
    }

    [Theory]
    [MemberData(nameof(Faults))]
    public async Task A_connecting_peer_with_a_bad_certificate_is_refused_and_logs_why(Fault fault)
    {
        await using var here = new TestSystem(settings: _ours.Settings("here"));
        await using var friend = new TestSystem(settings: _ours.Settings("friend"));
        await here.Reaches(friend);
        await using var caller = new TestSystem(settings: Settings(fault));
        Assert.Contains("does not trust this system's certificate, CN=bad",
            await caller.SaysWhenCalling(here, "disconnected right after the TLS handshake"), StringComparison.Ordinal);
        Assert.Contains(Words(fault), await here.Says("Refused a connection from 127.0.0.1"), StringComparison.Ordinal);
        await StaysOut(caller, here, friend);
    }

    [Fact]
    public async Task A_connecting_peer_without_a_certificate_is_refused()
    {
        await using var here = new TestSystem(settings: _ours.Settings("here"));
        await using var caller = new TestSystem(settings: _ours.Settings("caller", "require-mutual-authentication = off"));
        caller.At(here, "echo").Tell("hello");
        await here.Says("it presented no certificate");
    }

    /// <summary>Asserts that the peer is refused on repeated attempts, whichever side connects.</summary>
    private static async Task StaysOut(TestSystem bad, TestSystem here, TestSystem friend)
    {
        for (var i = 0; i < 3; i++)
        {
            await Task.WhenAll(
                Assert.ThrowsAsync<Akka.Actor.AskTimeoutException>(() => bad.Asks(here, TimeSpan.FromMilliseconds(300))),
                Assert.ThrowsAsync<Akka.Actor.AskTimeoutException>(() => here.Asks(bad, TimeSpan.FromMilliseconds(300))));
            await here.Reaches(friend);
            await friend.Reaches(here);
        }
        await here.Says("Closed the connection to");
        await here.Says("Refused a connection from");
        Assert.False(here.System.WhenTerminated.IsCompleted);
        var own = here.Log.Split('\n').Where(line => line.Contains(nameof(SocketTransport), StringComparison.Ordinal)).ToList();
        Assert.Single(own, line => line.Contains("Closed the connection to", StringComparison.Ordinal));
        Assert.Single(own, line => line.Contains("Refused a connection from", StringComparison.Ordinal));
    }

    private string Settings(Fault fault) => fault switch
    {
        Fault.Strange => _strange.Settings("bad", trusts: _ours),
        Fault.Expired => _ours.Settings("bad", ends: DateTimeOffset.UtcNow.AddDays(-1)),
        Fault.ForClientsAlone => _ours.Settings("bad", uses: TestAuthority.ClientUse),
        _ => _ours.Settings("bad", uses: TestAuthority.ServerUse),
    };

    private static string Words(Fault fault) => fault switch
    {
        Fault.Strange => "its certificate CN=bad, signed by CN=strange below, does not lead to a trusted authority",
        Fault.Expired => "its certificate CN=bad, signed by CN=ours below, is expired or not yet valid",
        _ => "its certificate CN=bad, signed by CN=ours below, is not valid for both client and server",
    };
}
