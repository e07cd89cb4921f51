using System.Net.Http.Json;
using System.Text.Json;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace KvStore.Hosting.Tests;

[Trait("Run", "Release")]
public sealed class DiskSpaceSpec
{
    private const int Events = 20_000, EventBytes = 1000, SnapshotBytes = 8 << 20;

    [Fact]
    public async Task Deleted_events_and_snapshots_free_their_space_and_that_of_their_indexes()
    {
        await using var group = new HostGroup(1) { Application = (akka, _) => akka.WithKvStorePersistence() };
        group[0].Options!.HttpPort = FreePorts.Next();
        await group.Start();
        var writer = group[0].System.ActorOf(Props.Create(() => new Writer()));
        for (var written = 0L; written < Events;) written = await writer.Ask<long>("write", HangGuard.Timeout);
        await writer.Ask<SaveSnapshotSuccess>("snapshot", HangGuard.Timeout);
        Assert.InRange(await CompactedBytes(group), Events * EventBytes + SnapshotBytes, long.MaxValue);

        await writer.Ask<DeleteMessagesSuccess>("delete events", HangGuard.Timeout);
        await writer.Ask<DeleteSnapshotsSuccess>("delete snapshots", HangGuard.Timeout);
        // A confirmed batch reaches the rows on disk a little later. The index entries alone would exceed this size.
        await HangGuard.Until(async () => await CompactedBytes(group) < Events * 2, "the space is freed");
    }

    private static async Task<long> CompactedBytes(HostGroup group)
    {
        var node = $"127.0.0.1:{group[0].Options!.HttpPort}";
        await KvCommand.Succeeds(group, "compact", "--node", node);
        using var http = new HttpClient();
        return (await http.GetFromJsonAsync<JsonElement>($"http://{node}/v1/compaction")).GetProperty("table_bytes").GetInt64();
    }

    private sealed class Writer : ReceivePersistentActor
    {
        private readonly Random _random = new(1);
        private IActorRef _requester = ActorRefs.Nobody;

        public Writer()
        {
            Command<string>(command =>
            {
                _requester = Sender;
                if (command == "snapshot") SaveSnapshot(RandomBytes(SnapshotBytes));
                else if (command == "delete events") DeleteMessages(LastSequenceNr);
                else if (command == "delete snapshots") DeleteSnapshots(SnapshotSelectionCriteria.Latest);
                else
                {
                    PersistAll(Enumerable.Range(0, 1000).Select(_ => new Tagged(RandomBytes(EventBytes), ["tag"])), _ => { });
                    DeferAsync(command, _ => _requester.Tell(LastSequenceNr));
                }
            });
            CommandAny(result => _requester.Tell(result));
        }

        public override string PersistenceId => "writer";

        private byte[] RandomBytes(int count)
        {
            var bytes = new byte[count];
            _random.NextBytes(bytes);
            return bytes;
        }
    }
}
