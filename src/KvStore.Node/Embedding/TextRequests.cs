using System.Text;
using Akka.Actor;
using KvStore.Client;
using KvStore.Client.Connection;
using KvStore.Core.Identity;
using KvStore.Transport;

namespace KvStore.Node.Embedding;

/// <summary>
/// Get, put and delete on text, for callers that have none of KvStore's types: the console, and programs that use only
/// ClusterClient. They run through the client of the node's own actor system. Thread-safe.
/// </summary>
internal sealed class TextRequests(ActorSystem system)
{
    private const string Usage = "The request must be 'get KEY', 'put KEY VALUE' or 'delete KEY', as a string or a string array. "
        + "An array may end with the name of a bucket. Nothing was done.";

    private KvClient Client => SharedClients.Of(system).Local;

    /// <summary>Replies with the values of a get as a string array, with "OK" to a change, or with a failure.</summary>
    public void Serve(object message, IActorRef requester) =>
        CallerContext.Without(() => Run(message as string[] ?? WordsOf((string)message))).PipeTo(
            requester,
            // The caller may be unable to load KvStore's exception types.
            failure: problem => new Status.Failure(new InvalidOperationException(problem.Message)));

    /// <summary>Returns the siblings of a key; none if it is absent.</summary>
    /// <exception cref="KvException">The read failed.</exception>
    public async Task<string[]> Get(string key, string bucket)
    {
        var name = BucketName.Create(bucket);
        if (await Client.FindBucket(name, CancellationToken.None) is { IsStrong: true })
            return (await Client.Strong(name).GetAsync(key)).EnsureDone().Text is { } text ? [text] : [];
        var found = (await Client.GetAsync(key, new GetOptions { Bucket = name })).EnsureKnown();
        return [.. found.Siblings.Select(value => Encoding.UTF8.GetString(value.Span))];
    }

    /// <summary>Replaces a key's value, or deletes the key if the value is null.</summary>
    /// <exception cref="KvException">The change failed, or its outcome is unknown.</exception>
    public async Task<string> Write(string key, string? value, string bucket)
    {
        var keys = Client.Bucket<string>(bucket);
        await (value is null ? keys.DeleteAsync(key) : keys.SetAsync(key, value));
        return "OK";
    }

    /// <summary>The last operand is the rest of the text, so a space in it is never taken to introduce a bucket.</summary>
    private static string[] WordsOf(string text) => text.Split(' ', text.StartsWith("put ", StringComparison.Ordinal) ? 3 : 2);

    private async Task<object> Run(string?[] words) => words switch
    {
        ["get", { } key] => await Get(key, BucketName.Default.Value),
        ["get", { } key, { } bucket] => await Get(key, bucket),
        ["put", { } key, { } value] => await Write(key, value, BucketName.Default.Value),
        ["put", { } key, { } value, { } bucket] => await Write(key, value, bucket),
        ["delete", { } key] => await Write(key, value: null, BucketName.Default.Value),
        ["delete", { } key, { } bucket] => await Write(key, value: null, bucket),
        _ => throw new ArgumentException(Usage),
    };
}
