using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using KvStore.Client;
using KvStore.Simulator.Applications;
using KvStore.Simulator.Redis;

namespace KvStore.Simulator.Combined.PhysicalRestores;

/// <summary>A user of a cluster that may still be starting, who repeats each request until it has an answer.</summary>
internal sealed class PatientClient(Testbed testbed)
{
    private static readonly string[] TransientErrors = ["TRYAGAIN", "BUSY", "LOADING", "UNKNOWN", "CLOSED"];

    private readonly Application _application = testbed.StartApplication();

    /// <summary>Sends a pipeline of commands that may be repeated. A reply may be an error that will not pass.</summary>
    public async Task<RedisReply[]> AskAll(string bucket, params string[] commands)
    {
        for (; ; await Pause())
        {
            var connection = await testbed.Redis.Connect(bucket: bucket);
            connection.Send(commands);
            var replies = await connection.Receive(commands.Length);
            connection.Close();
            if (!replies.Any(IsTransient)) return replies;
        }
    }

    public async Task<RedisReply> Ask(string bucket, string command) => (await AskAll(bucket, command))[0];

    /// <summary>Recovers an entity, persists words at least once, and returns all its events.</summary>
    public async Task<string[]> Append(string entity, params string[] words)
    {
        for (; ; await Pause())
        {
            if (await new Entity(_application, entity).Append(words) is { } events) return events;
        }
    }

    /// <summary>Returns the events that the tag lists now.</summary>
    public Task<List<(long Offset, string Entity, string Word)>> Tagged() => Repeat(async () =>
    {
        var events = new List<(long, string, string)>();
        await _application.Queries.CurrentEventsByTag(EntityActor.Tag, Offset.NoOffset()).RunForeach(
            one => events.Add((((Sequence)one.Offset).Value, one.PersistenceId, (string)one.Event)),
            await _application.Materializer());
        return events;
    });

    /// <summary>Acquires a lease, and returns its fencing token.</summary>
    public async Task<ulong> Acquire(string name)
    {
        var lease = _application.Lease(name);
        for (; ; await Pause())
        {
            await Repeat(lease.Acquire);
            if (lease.FencingToken is { } token) return token;
        }
    }

    public Task Pause() => testbed.Wait(0.2, 0.5);

    private static bool IsTransient(RedisReply reply) => reply.Kind == '-' && TransientErrors.Contains(reply.Text.Split(' ')[0]);

    private async Task<T> Repeat<T>(Func<Task<T>> request)
    {
        for (; ; await Pause())
        {
            try
            {
                return await request();
            }
            catch (Exception problem) when (problem is KvException or AggregateException { InnerException: KvException })
            {
                // The cluster does not serve that partition yet.
            }
        }
    }
}
