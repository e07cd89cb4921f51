using System.Text;
using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Simulator.Worlds;
using KvStore.Wire;

namespace KvStore.Simulator.Tests;

/// <summary>Sends requests to a node's coordinator, each only once, so that every retry is the cluster's own.</summary>
internal sealed class SingleAttempts(World world, SimulatedCluster cluster)
{
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(5);

    private ulong _sessions;

    /// <summary>The results of all requests so far.</summary>
    public List<Attempt> History { get; } = [];

    public static BucketKey KeyOf(string key, BucketName? bucket = null) => new(bucket ?? BucketName.Default, Key.Of(key));

    /// <summary>Runs a command whose first argument is the key.</summary>
    public Task<Attempt> Run(int node, BucketKey key, string name, params string[] arguments)
    {
        var command = InvocationCodec.Encode(
            new Invocation(name, [key.Key.Memory, .. arguments.Select(argument => Encoding.UTF8.GetBytes(argument))]));
        return Send(node, name, new ClientProtocol.RunCommand(NextId(), key, command, Budget));
    }

    public Task<Attempt> Set(int node, BucketKey key, string value) =>
        Send(node, "SET", new ClientProtocol.Put(NextId(), key, Encoding.UTF8.GetBytes(value), Budget));

    public Task<Attempt> Get(int node, BucketKey key) => Send(node, "GET", new ClientProtocol.Get(NextId(), key, Budget));

    private static (RequestResult, string[]) ResultOf(object? reply) => reply switch
    {
        ClientProtocol.PutDone put => (put.Result, []),
        ClientProtocol.GetDone { Result: GetResult.Done } get => (RequestResult.Done, [
            .. ObjectView.Flatten(get.State).Siblings.ToArray().Where(sibling => !sibling.IsTombstone)
                .OrderByDescending(sibling => sibling.Timestamp)
                .Select(sibling => Encoding.UTF8.GetString(sibling.Value.Span))]),
        ClientProtocol.CommandDone { Result: RequestResult.Done } done when ReplyCodec.TryRead(done.Answer, out var answer) =>
            (RequestResult.Done, CommandSession.TextsOf(answer)),
        ClientProtocol.CommandDone { Result: RequestResult.NotDone } or ClientProtocol.Busy => (RequestResult.NotDone, []),
        _ => (RequestResult.Unknown, []),
    };

    private RequestId NextId() => new(++_sessions, 1);

    private async Task<Attempt> Send(int node, string name, ClientProtocol.IClientRequest request)
    {
        var sentAt = world.Now;
        var asked = cluster.Coordinator(node)!.Ask<IWireMessage>(request, Timeout.InfiniteTimeSpan);
        var reply = await Task.WhenAny(asked, world.Delay(2 * Budget)) == asked ? await asked : null;
        var (result, values) = ResultOf(reply);
        var attempt = new Attempt($"{name} {request.Key} at n{node + 1}", sentAt, world.Now - sentAt, result, values, reply);
        History.Add(attempt);
        return attempt;
    }

    /// <summary>One request's result. The values of a GET are its siblings, the latest first.</summary>
    internal sealed record Attempt(
        string Request, TimeSpan SentAt, TimeSpan Took, RequestResult Result, string[] Values, object? Reply)
    {
        public bool IsDone => Result == RequestResult.Done;

        /// <summary>Returns the values of a request that must have succeeded.</summary>
        public string[] Done()
        {
            Assert.True(IsDone, ToString());
            return Values;
        }
    }
}
