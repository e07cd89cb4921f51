using System.Text;
using System.Text.Unicode;
using Akka.Actor;
using KvStore.Client;
using KvStore.Client.Connection;
using KvStore.Core.Accounts;
using KvStore.Core.Identity;
using KvStore.Node.Accounts;
using KvStore.Node.Calls;
using KvStore.Transport;
using KvStore.Wire;

namespace KvStore.Node.Clients;

/// <summary>
/// Get, put and delete on text, for callers that have none of KvStore's types: the console, and programs that use only
/// ClusterClient. They run through the client of the node's own actor system. Thread-safe.
/// </summary>
internal sealed class TextRequests(ActorSystem system)
{
    private const string Usage = "The request must be 'get KEY', 'put KEY VALUE' or 'delete KEY', as a string or a string array. "
        + "It may begin with 'auth USER PASSWORD', and an array may end with the name of a bucket. Nothing was done.";

    /// <summary>Counts the requests that are denied here. The node's client counts the others.</summary>
    public RequestTally? Denials { get; init; }

    private KvClient Client => SharedClients.Of(system).Local;

    /// <summary>Splits a string or a string array into its credentials, which are empty if it has none, and the rest.</summary>
    public static (string User, string Password, string?[] Words) Parse(object message) => message switch
    {
        string text when text.StartsWith("auth ", StringComparison.Ordinal)
            && text.Split(' ', 4) is [_, var user, { Length: > 0 } password, var rest] => (user, password, WordsOf(rest)),
        string text => ("", "", WordsOf(text)),
        string[] and ["auth", { } user, { Length: > 0 } password, .. var words] => (user, password, words),
        _ => ("", "", (string?[])message),
    };

    /// <summary>The caller may be unable to load KvStore's exception types.</summary>
    public static Status.Failure Failure(string problem) => new(new InvalidOperationException(problem));

    /// <summary>Replies with the values of a get as a string array, with "OK" to a change, or with a failure.</summary>
    public async Task Serve(Login login, string?[] words, IClientChannel client)
    {
        object reply;
        try
        {
            reply = await CallerContext.Without(() => Run(login, words));
        }
        catch (Exception problem)
        {
            reply = Failure(problem.Message);
        }
        client.Deliver(reply);
    }

    /// <summary>Returns the siblings of a key; none if it is absent.</summary>
    /// <exception cref="KvException">The read failed.</exception>
    public async Task<string[]> Get(string key, string bucket)
    {
        var name = BucketName.Create(bucket);
        if (await Client.FindBucket(name, CancellationToken.None) is { IsStrong: true })
            return (await Client.Strong(name).GetAsync(key)).EnsureDone().Data is { } data ? [TextOf(data)] : [];
        var found = (await Client.GetAsync(key, new GetOptions { Bucket = name })).EnsureKnown();
        return [.. found.Siblings.Select(TextOf)];
    }

    /// <summary>Replaces a key's value, or deletes the key if the value is null.</summary>
    /// <exception cref="KvException">The change failed, or its outcome is unknown.</exception>
    public async Task<string> Write(string key, string? value, string bucket)
    {
        var keys = Client.Bucket<string>(bucket);
        await (value is null ? keys.DeleteAsync(key) : keys.SetAsync(key, value));
        return "OK";
    }

    /// <summary>Replaces a key's value, but not a collection, which a mistyped key would otherwise lose.</summary>
    /// <exception cref="KvException">The key holds a collection, the change failed, or its outcome is unknown.</exception>
    public async Task<string> Put(string key, string value, string bucket)
    {
        var name = BucketName.Create(bucket);
        if (await Client.FindBucket(name, CancellationToken.None) is { IsStrong: true })
            (await Client.Strong(name).PutAsync(key, value)).EnsureDone();
        else
            (await Client.OverwriteAsync(key, value, new PutOptions { Bucket = name })).EnsureDone();
        return "OK";
    }

    private static string TextOf(ReadOnlyMemory<byte> value) => Utf8.IsValid(value.Span)
        ? Encoding.UTF8.GetString(value.Span)
        : throw new KvException("The value is not UTF-8 text. Nothing was changed. Read it with a client that returns bytes.");

    /// <summary>The last operand is the rest of the text, so a space in it is never taken to introduce a bucket.</summary>
    private static string[] WordsOf(string text) => text.Split(' ', text.StartsWith("put ", StringComparison.Ordinal) ? 3 : 2);

    private async Task<object> Run(Login login, string?[] words)
    {
        var usual = BucketName.Default.Value;
        var (role, key, value, bucket) = words switch
        {
            ["get" or "delete", { } name] => (RoleOf(words), name, default(string), usual),
            ["get" or "delete", { } name, { } other] => (RoleOf(words), name, null, other),
            ["put", { } name, { } text] => (Role.Write, name, text, usual),
            ["put", { } name, { } text, { } other] => (Role.Write, name, text, other),
            _ => throw new ArgumentException(Usage),
        };
        var command = role == Role.Read ? "GET" : value is null ? "DEL" : "SET";
        if (login.Refusal(Access.ToKey(role, new BucketKey(BucketName.Create(bucket), Key.Of(key))).As(command)) is { } refusal)
        {
            Denials?.Count(hasFailed: false);
            throw new KvException(DenialText.OfRequest(refusal));
        }
        return role == Role.Read ? await Get(key, bucket) : await Write(key, value, bucket);

        static Role RoleOf(string?[] words) => words[0] == "get" ? Role.Read : Role.Write;
    }
}
