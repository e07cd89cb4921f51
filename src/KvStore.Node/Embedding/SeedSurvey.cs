using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using KvStore.Core.Membership;
using KvStore.Transport;
using KvStore.Transport.Connections;
using KvStore.Wire;

namespace KvStore.Node.Embedding;

/// <summary>
/// Queries every address of every seed, and the nodes in its <see cref="Acquaintances"/>. Each query has a direct connection,
/// because Akka.Remote delivers only to the host name that a node advertises, which DNS does not reveal. Thread-safe.
/// <para>Invariant: a seed that cannot be resolved or does not answer is reported as silent, and never left out.</para>
/// </summary>
internal sealed class SeedSurvey(
    ExtendedActorSystem system, IReadOnlyList<string> seeds, SocketTransport transport,
    Func<string, CancellationToken, Task<IReadOnlyList<IPAddress>>> resolve) : ISurvey
{
    private const int BufferBytes = 1 << 20;

    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(3), LookupTimeout = TimeSpan.FromSeconds(15);

    private readonly Lock _lock = new();
    private readonly Acquaintances _known = new();

    /// <summary>The address that the node at each target of the last round advertises. Replaced after each round.</summary>
    private Dictionary<Address, Address> _advertised = [];

    public TimeSpan Interval => TimeSpan.FromSeconds(1);

    public int SettleRounds => 6;

    private string Name => $"formation-{system.Name}";

    private string OwnCluster => transport.Identity?.Cluster ?? "";

    private Address Self => system.Provider.DefaultAddress;

    private TimeSpan Now => system.Scheduler.MonotonicClock;

    public IActorRef Start(Props actor)
    {
        var started = system.SystemActorOf(actor);
        transport.Connections.Answer(Name, BufferBytes, connection => _ = Read(connection, message =>
        {
            if (message is FormationProtocol.SeedQuery asked && asked.IsFor(OwnCluster))
                _ = Reply(started, asked.Query, connection);
            else connection.End();
        }));
        return started;
    }

    public async Task<Sighting[]> Query(FormationProtocol.Query query, Func<Address, bool> skips)
    {
        List<Address> others;
        lock (_lock) others = [.. _known.TakeTargets(Now).Select(Parse).OfType<Address>()];
        var named = (await Task.WhenAll(seeds.Select(Expand))).SelectMany(addresses => addresses).ToHashSet();
        var advertised = named.Union(others).Where(target => target != Self)
            .ToDictionary(target => target, target => _advertised.GetValueOrDefault(target, target));
        var targets = advertised.Keys.Where(target => !skips(advertised[target])).ToList();
        var found = await Task.WhenAll(targets.Select(target => Ask(target, new(query, OwnCluster, named.Contains(target)))));
        for (var i = 0; i < found.Length; i++) advertised[targets[i]] = found[i].Address;
        _advertised = advertised;
        // A node may answer at two addresses, and may have become a member between its answers.
        return
        [
            .. found.Append(new Sighting(Self, FormationState.NoNode))
                .OrderBy(one => one.HostAndPort, StringComparer.Ordinal)
                .ThenBy(one => (one.State != FormationState.Member, one.State != FormationState.Silent, !one.IsSeed))
                .DistinctBy(one => (one.Address, one.Reply?.Node.Id)),
        ];
    }

    public void RequestAdmission(Address member, FormationProtocol.Admit request) =>
        system.Provider.ResolveActorRef($"{member}/user/kv/ring").Tell(request);

    /// <summary>A frame that cannot be decoded ends the connection.</summary>
    private static async Task Read(DirectConnection connection, Action<IWireMessage> take)
    {
        using var timeout = new CancellationTokenSource(ReplyTimeout);
        await using var cut = timeout.Token.Register(connection.Cut);
        await connection.Read(frame => take(WireCodec.DecodeNumbered(frame)));
    }

    private Address? Parse(string hostAndPort) =>
        Address.TryParse($"{Self.Protocol}://{Self.System}@{hostAndPort}", out var address) && address.Port is not null
            ? address
            : null;

    private async Task<IEnumerable<Address>> Expand(string seed)
    {
        if (Parse(seed) is not { } address) return [new Address(Self.Protocol, Self.System, seed, 0)];
        try
        {
            using var timeout = new CancellationTokenSource(LookupTimeout);
            var all = await resolve(address.Host!, timeout.Token);
            // A node listens on one address family. A name with one address is kept, because a certificate may have to match.
            var hosts = all.Where(one => one.AddressFamily == all[0].AddressFamily).Distinct().ToList();
            if (hosts.Count > 1) return hosts.ConvertAll(host => address.WithHost(HostAddresses.TextOf(host)));
            return [address];
        }
        catch (Exception problem) when (problem is SocketException or OperationCanceledException or ArgumentException)
        {
            // Port 0 never answers. A second lookup might succeed, and reach only one of the name's nodes.
            return [address.WithPort(0)];
        }
    }

    private async Task<Sighting> Ask(Address target, FormationProtocol.SeedQuery query)
    {
        var found = new Sighting(target, FormationState.Silent);
        if (target.Port == 0
            || (await transport.Connections.OpenConnection(target, Name, BufferBytes)).DirectConnection is not { } connection)
            return found;
        connection.Send(WireCodec.EncodeNumbered(query));
        await Read(connection, message =>
        {
            connection.End();
            if (message is not FormationProtocol.SeedAnswer reply || Parse(reply.Answer.Node.Address) is not { } address) return;
            lock (_lock) _known.OnAnswer(reply.Answer.Node.Address, reply.Others, Now);
            found = new Sighting(address, reply.Answer.State, reply.Answer) { IsSeed = query.IsToSeed };
        });
        return found;
    }

    private async Task Reply(IActorRef actor, FormationProtocol.Query query, DirectConnection connection)
    {
        try
        {
            lock (_lock) _known.OnHeard(query.From, Now);
            var reply = new FormationProtocol.SeedAnswer(await actor.Ask<FormationProtocol.Answer>(query, ReplyTimeout), []);
            lock (_lock) reply = reply with { Others = _known.Heard(Now) };
            connection.Send(WireCodec.EncodeNumbered(reply));
        }
        catch (AskTimeoutException)
        {
            // The node's data is not open yet.
        }
    }
}
