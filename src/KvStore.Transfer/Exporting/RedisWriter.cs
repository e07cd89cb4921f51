using KvStore.Redis.Commands;
using KvStore.Transfer.Sources;

namespace KvStore.Transfer.Exporting;

/// <summary>The outcome of a <see cref="KeyWrite"/>.</summary>
/// <param name="Write">The write.</param>
/// <param name="Replies">The reply to each command.</param>
/// <param name="Refusal">The reason why Redis cannot store the value, or null.</param>
internal sealed record KeyWriteOutcome(KeyWrite Write, IReadOnlyList<Reply> Replies, string? Refusal);

/// <summary>Sends writes to the primaries that own their keys, each as one transaction. Not thread-safe.</summary>
internal sealed class RedisWriter(RedisSource server)
{
    private RedisLayout? _layout;

    /// <summary>Writes to one key keep their order. The outcomes are in any order.</summary>
    /// <exception cref="RedisException">Any of the writes may have been applied.</exception>
    public List<KeyWriteOutcome> Run(IEnumerable<KeyWrite> writes)
    {
        try
        {
            var groups = writes.GroupBy(write => (OwnerOf(write.Key), write.Key.Database));
            return [.. groups.SelectMany(group => server.Use(group.Key.Item1, connection => Send(connection, [.. group])))];
        }
        catch (RedisException)
        {
            _layout = null;
            throw;
        }
    }

    private static List<KeyWriteOutcome> Send(RedisConnection connection, List<KeyWrite> writes)
    {
        connection.Select(writes[0].Key.Database);
        foreach (var write in writes)
        {
            if (write.Commands.Count > 1) connection.Add("MULTI");
            foreach (var command in write.Commands) connection.Add(command.Name, [write.Key.Name, .. command.Arguments]);
            if (write.Commands.Count > 1) connection.Add("EXEC");
        }
        connection.Flush();
        return writes.ConvertAll(write => OutcomeOf(connection, write));
    }

    private static KeyWriteOutcome OutcomeOf(RedisConnection connection, KeyWrite write)
    {
        var replies = write.Commands.Count > 1
            ? ReadTransaction(connection, write.Commands.Count)
            : [.. write.Commands.Select(_ => connection.Read())];
        foreach (var (command, reply) in write.Commands.Zip(replies))
        {
            if (reply is not Reply.Error error) continue;
            var failure = FailureOf(connection, command.Name, error);
            var isOfValue = error.Code == "ERR" && !failure.IsTemporary;
            return isOfValue ? new KeyWriteOutcome(write, replies, failure.Message) : throw failure;
        }
        return new KeyWriteOutcome(write, replies, Refusal: null);
    }

    /// <summary>Returns the replies to the commands, or those to their queuing if one was refused.</summary>
    private static IReadOnlyList<Reply> ReadTransaction(RedisConnection connection, int commands)
    {
        if (connection.Read() is Reply.Error refused) throw FailureOf(connection, "MULTI", refused);
        List<Reply> queued = [.. Enumerable.Range(0, commands).Select(_ => connection.Read())];
        return connection.Read() switch
        {
            Reply.List replies => replies.Items,
            _ when queued.Exists(static reply => reply is Reply.Error) => queued,

            // The server has changed since the commands were queued. The next attempt shows how.
            Reply.Error { Code: "EXECABORT" } error => throw new RedisException($"{connection.Server}: {error.Text}", true),
            Reply.Error error => throw FailureOf(connection, "EXEC", error),
            _ => throw connection.Unexpected("EXEC"),
        };
    }

    private static RedisException FailureOf(RedisConnection connection, string command, Reply.Error error)
    {
        // The error for an unknown command repeats its arguments, which are the user's data.
        var shown = error with { Text = error.Text.Split(", with args")[0] };
        var failure = RedisException.Of(connection.Server, command, shown);
        var mayPass = error.Code is "MOVED" or "ASK" or "READONLY" or "OOM" or "MISCONF" or "NOREPLICAS";
        return mayPass ? new RedisException(failure.Message, isTemporary: true) : failure;
    }

    private RedisAddress OwnerOf(SourceKey key) => (_layout ??= server.ReadLayout()).OwnerOf(key.Name.Span).Primary;
}
