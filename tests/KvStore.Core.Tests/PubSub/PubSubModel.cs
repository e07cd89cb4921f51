using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.PubSub;

namespace KvStore.Core.Tests.PubSub;

/// <summary>
/// Routers on a network that the test controls. It asserts that each process receives another's messages in order, at most once.
/// A pattern matches the channels that start with it.
/// </summary>
internal sealed class PubSubModel
{
    private readonly PubSubOptions _options;
    private ulong _lastProcess;
    private int _lastMessage;

    public PubSubModel(PubSubOptions options, int nodes)
    {
        _options = options;
        for (var i = 0; i < nodes; i++) Join();
        foreach (var member in Members) Link(member, _ => true);
    }

    public List<Member> Members { get; } = [];

    public List<(Member From, NodeId To, PubSubBatch Batch, bool IsAck)> Network { get; } = [];

    public TimeSpan Now { get; set; }

    public TimeSpan RoundTrip { get; init; }

    public static Topic[] PatternsOf(Member member, Topic channel) => Array.FindAll(
        member.Router.Patterns, pattern => channel.Kind == TopicKind.Channel && channel.Name.Span.StartsWith(pattern.Name.Span));

    public static Topic Channel(params byte[] name) => new(TopicKind.Channel, name);

    public void Join() => Members.Add(Start(new NodeId(1, (ulong)Members.Count + 1)));

    public void Restart(int index) => Members[index] = Start(Members[index].Id);

    /// <summary>Gives a member a current view of the others.</summary>
    public void Link(Member member, Func<Member, bool> isLinked)
    {
        member.Views = [.. from other in Members
                           where other != member
                           let linked = isLinked(other)
                           select new PubSubPeer(other.Id, other.Process, linked, linked)];
        member.Router.OnPeers(member.Views);
    }

    /// <summary>Publishes a message whose payload is its number.</summary>
    public (int Number, long Receivers) Publish(Member member, Topic channel) =>
        (++_lastMessage, member.Router.Forward(
            new Publication(channel, BitConverter.GetBytes(_lastMessage)), PatternsOf(member, channel)));

    public void Flush(Member member)
    {
        var batches = new List<(NodeId To, PubSubBatch Batch)>();
        var distances = new Distances(Members.ToDictionary(other => other.Id, _ => new LinkDistance(RoundTrip)));
        member.Router.Flush(Now, distances, batches);
        Network.AddRange(batches.Select(sent => (member, sent.To, sent.Batch, false)));
    }

    public void Deliver(int index, bool keepsCopy = false)
    {
        var (from, to, batch, isAck) = Network[index];
        if (!keepsCopy) Network.RemoveAt(index);
        var receiver = Members.Single(member => member.Id == to);
        var messages = new List<Publication>();
        if (isAck) receiver.Router.OnAck(from.Id, batch.From, batch.To, batch.Number);
        var applied = isAck ? 0 : receiver.Router.OnBatch(from.Id, batch, messages);
        if (applied > 0)
        {
            Network.Add((receiver, from.Id, batch with { Number = applied }, true));
            foreach (var number in messages.Select(message => BitConverter.ToInt32(message.Payload.Span)))
            {
                Assert.True(number > receiver.Received.LastOrDefault(seen => seen.From == from.Process).Number);
                receiver.Received.Add((from.Process, number));
            }
        }
    }

    /// <summary>Delivers everything, except to and from a frozen member, until nothing more is sent.</summary>
    public void Settle(Member? frozen = null)
    {
        while (true)
        {
            foreach (var member in Members.Where(member => member != frozen)) Flush(member);
            var next = Network.FindIndex(sent => sent.To != frozen?.Id);
            if (next < 0) return;
            Deliver(next);
        }
    }

    private Member Start(NodeId id) =>
        new(id, ++_lastProcess, new PubSubRouter(_lastProcess, _options));

    internal sealed class Member(NodeId id, ulong process, PubSubRouter router)
    {
        public NodeId Id => id;

        public ulong Process => process;

        public PubSubRouter Router => router;

        public PubSubPeer[] Views { get; set; } = [];

        public List<(ulong From, int Number)> Received { get; } = [];

        public bool IsLinkedTo(Member other) => Views.Any(view => view.Process == other.Process && view.IsLinked);
    }
}
