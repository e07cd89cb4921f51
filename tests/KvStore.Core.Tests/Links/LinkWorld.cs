using System.Buffers.Binary;
using KvStore.Core.Identity;
using KvStore.Core.Links;
using KvStore.Core.Placement;

namespace KvStore.Core.Tests.Links;

/// <summary>
/// Simulates two nodes with differing clocks and the connection between them, which delivers in order with a small delay and can
/// be cut or restarted. Each side replies to a request with its number. Every outcome of a request is recorded.
/// </summary>
internal sealed class LinkWorld
{
    private readonly Random _random;
    private readonly PriorityQueue<Action, (TimeSpan Due, long Order)> _events = new();
    private long _order;
    private ulong _processes = 0x1000;

    public LinkWorld(int seed, LinkOptions? options = null)
    {
        _random = new Random(seed);
        Options = options ?? new LinkOptions();
        Left = new Side(this, 1);
        Right = new Side(this, 2);
        Left.Other = Right;
        Right.Other = Left;
    }

    public LinkOptions Options { get; }

    /// <summary>The cluster version of the ring on both nodes.</summary>
    public int Level { get; set; } = ClusterVersion.Highest;

    public Side Left { get; }

    public Side Right { get; }

    public TimeSpan Now { get; private set; }

    /// <summary>While true, all messages are lost.</summary>
    public bool IsCut { get; private set; }

    /// <summary>The side whose connection is open but delivers none of its messages until both sides have disconnected.</summary>
    public Side? Mute { get; private set; }

    /// <summary>The latency of a message, and the processing time of a request.</summary>
    public TimeSpan Latency { get; set; } = TimeSpan.FromMilliseconds(1);

    /// <summary>The number of batches sent, and of the messages in them.</summary>
    public (long Batches, long Items) Traffic { get; private set; }

    public int Next(int below) => _random.Next(below);

    public void After(TimeSpan delay, Action action) => _events.Enqueue(action, (Now + delay, ++_order));

    public void RunFor(TimeSpan time)
    {
        var end = Now + time;
        while (_events.TryPeek(out _, out var first) && first.Due <= end)
        {
            var action = _events.Dequeue();
            Now = first.Due;
            action();
        }

        Now = end;
    }

    /// <summary>Breaks the connection and notifies both sides.</summary>
    public void Cut()
    {
        IsCut = true;
        foreach (var side in new[] { Left, Right })
            side.Do((link, now, effects) => link.OnConnectionLost(now, effects));
    }

    public void Repair() => IsCut = false;

    public void Silence(Side? side)
    {
        Mute = side;
        Left.HasHungUp = false;
        Right.HasHungUp = false;
    }

    /// <summary>One node of the two, and its link to the other.</summary>
    public sealed class Side(LinkWorld world, ulong node)
    {
        private PeerLink<long> _link = null!;
        private ulong _lost;
        private uint _starts;
        private ulong _process;
        private TimeSpan _clock;
        private TimeSpan _arrived;

        public Side Other { get; set; } = null!;

        /// <summary>The outcomes of each request: answered, failed, or dropped by the receiver.</summary>
        public Dictionary<long, List<string>> Fates { get; } = [];

        /// <summary>The requests that this side received, with their send time and budget.</summary>
        public List<(long Ask, TimeSpan SentAt, TimeSpan Budget)> Heard { get; } = [];

        public List<string> Notices { get; } = [];

        /// <summary>How often the link has reported lost batches.</summary>
        public int Gaps { get; private set; }

        public List<LinkBatch> Sent { get; } = [];

        public PeerLink<long> Link => _link;

        public bool Answers { get; set; } = true;

        /// <summary>Whether this side has disconnected since the last <see cref="Silence"/>.</summary>
        public bool HasHungUp { get; set; }

        /// <summary>The highest cluster version that this side's release supports.</summary>
        public int Highest { get; set; } = ClusterVersion.Highest;

        /// <summary>Whether this side's process was rejected permanently.</summary>
        public bool IsTurnedAway { get; private set; }

        private PeerIdentity Identity =>
            new(new ClusterId(1, 1), new NodeId(9, node), 100 * node + _lost, _starts, _process, Highest, 0);

        public void Start(ClusterId? cluster = null, bool countUp = true)
        {
            _starts += countUp ? 1u : 0;
            _process = ++world._processes;
            _clock = TimeSpan.FromSeconds(world.Next(100_000));
            var identity = cluster is { } other ? Identity with { Cluster = other } : Identity;
            var link = _link = new PeerLink<long>(identity, new NodeId(9, 3 - node), world.Options);
            Do((started, now, effects) => started.Start(now, effects));
            Tick(link);
        }

        /// <summary>
        /// Simulates the loss of the node's data. It will start with a new data set, whose start count begins again.
        /// </summary>
        public void Wipe()
        {
            _lost++;
            _starts = 0;
        }

        /// <summary>Sends a request whose body is its number, its send time and padding.</summary>
        public LinkAdmission Ask(long ask, TimeSpan budget, int padding = 0)
        {
            var body = new byte[24 + padding];
            BinaryPrimitives.WriteInt64LittleEndian(body, ask);
            BinaryPrimitives.WriteInt64LittleEndian(body.AsSpan(8), world.Now.Ticks);
            BinaryPrimitives.WriteInt64LittleEndian(body.AsSpan(16), budget.Ticks);
            Fates.Add(ask, []);
            var admission = LinkAdmission.Taken;
            Do((link, now, effects) => admission = link.Ask(ask, body, budget, now, effects));
            if (admission != LinkAdmission.Taken)
                Fates[ask].Add($"{admission}");
            return admission;
        }

        public void Do(Action<PeerLink<long>, TimeSpan, List<LinkEffect<long>>> step)
        {
            var effects = new List<LinkEffect<long>>();
            step(_link, _clock + world.Now, effects);
            foreach (var effect in effects)
                Perform(effect);
        }

        private void Tick(PeerLink<long> link)
        {
            if (link != _link)
                return;
            Do((ticked, now, effects) => ticked.OnTick(now, effects));
            world.After(world.Options.GreetEvery, () => Tick(link));
        }

        private void Perform(LinkEffect<long> effect)
        {
            var link = _link;
            switch (effect)
            {
                case LinkEffect<long>.SendHello:
                    var handshake = Identity;
                    Send((peer, now, effects) => peer.OnHello(handshake, world.Level, now, effects));
                    break;
                case LinkEffect<long>.Welcome:
                    var welcome = Identity;
                    Send((peer, now, effects) => peer.OnWelcome(welcome, world.Level, now, effects));
                    break;
                case LinkEffect<long>.Refuse refuse:
                    Send((peer, _, effects) => peer.OnHelloRejected(refuse.Process, refuse.IsPermanent, refuse.Reason, effects));
                    break;
                case LinkEffect<long>.Rejected:
                    IsTurnedAway = true;
                    break;
                case LinkEffect<long>.Disconnect:
                    HasHungUp = true;
                    if (Other.HasHungUp)
                        world.Mute = null;
                    break;
                case LinkEffect<long>.RequestIdentity:
                    Send((peer, now, effects) => peer.OnIdentityRequested(now, effects));
                    break;
                case LinkEffect<long>.Send send:
                    Sent.Add(send.Batch);
                    world.Traffic = (world.Traffic.Batches + 1, world.Traffic.Items + send.Batch.Items.Length);
                    Send((peer, now, effects) => Other.Receive(peer, send.Batch, now, effects));
                    break;
                case LinkEffect<long>.StartLingerTimer gather:
                    world.After(gather.After, () => DoIf(link, (l, now, effects) => l.OnLingerElapsed(now, effects)));
                    break;
                case LinkEffect<long>.SendSoon:
                    world.After(TimeSpan.Zero, () => DoIf(link, (l, now, effects) => l.OnFlush(now, effects)));
                    break;
                case LinkEffect<long>.Overload overload:
                    Do((l, _, effects) => l.Answer(overload.Request, Array.Empty<byte>(), must: true, effects));
                    break;
                case LinkEffect<long>.Failed failed:
                    Fates[failed.Ask].Add(failed.WasSent ? "lost" : "undone");
                    break;
                case LinkEffect<long>.Expired expired:
                    Notices.Add($"expired {expired.Items}");
                    break;
                case LinkEffect<long>.BatchesLost:
                    Gaps++;
                    break;
                case LinkEffect<long>.Opened:
                    Notices.Add("opened");
                    break;
                case LinkEffect<long>.Closed closed:
                    Notices.Add(closed.Reason);
                    break;
            }
        }

        private void Receive(PeerLink<long> link, LinkBatch batch, TimeSpan now, List<LinkEffect<long>> effects)
        {
            var accepted = new List<LinkItem>();
            link.OnBatch(batch, now, accepted, effects);
            foreach (var item in accepted)
            {
                if (item.Kind != LinkItemKind.Answer)
                    Hear(link, new LinkRequestId(batch.Process, item.Correlation), item);
                else if (link.OnAnswer(item.Correlation, item.Entries, out var ask))
                {
                    var number = item.Body.IsEmpty ? -1 : BinaryPrimitives.ReadInt64LittleEndian(item.Body.Span);
                    Fates[ask].Add(number == ask ? "answered" : number == -1 ? "overload" : $"answered as {number}");
                }
            }
        }

        private void Hear(PeerLink<long> link, LinkRequestId request, LinkItem item)
        {
            var span = item.Body.Span;
            Heard.Add((BinaryPrimitives.ReadInt64LittleEndian(span),
                TimeSpan.FromTicks(BinaryPrimitives.ReadInt64LittleEndian(span[8..])),
                TimeSpan.FromTicks(BinaryPrimitives.ReadInt64LittleEndian(span[16..]))));
            if (!Answers)
                return;
            var answer = item.Body[..8].ToArray();
            world.After(world.Latency, () => DoIf(
                link, (l, _, effects) => l.Answer(request, answer, must: false, effects)));
        }

        private void DoIf(PeerLink<long> link, Action<PeerLink<long>, TimeSpan, List<LinkEffect<long>>> step)
        {
            if (link == _link)
                Do(step);
        }

        /// <summary>Delivers in order, like a connection. Messages in flight are lost when it breaks.</summary>
        private void Send(Action<PeerLink<long>, TimeSpan, List<LinkEffect<long>>> receive)
        {
            if (world.IsCut || world.Mute == this)
                return;
            var due = world.Now + world.Latency * (0.5 + world.Next(1000) / 1000.0);
            _arrived = due > _arrived ? due : _arrived;
            world.After(_arrived - world.Now, () =>
            {
                if (!world.IsCut && Other._link is not null)
                    Other.Do(receive);
            });
        }
    }
}
