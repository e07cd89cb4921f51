using KvStore.Commands;
using KvStore.Commands.Objects;
using KvStore.Core.Leaders;
using KvStore.Core.Objects;
using KvStore.Core.Replication;

namespace KvStore.Node.Coordination;

/// <summary>Adapts a command to the function that a batch runs on its keys.</summary>
internal sealed class CommandFunction(
    ReceivedCommand command, ulong random, int maxValueBytes, Func<TimeSpan> clock, int clusterVersion, MemberCursors cursors)
    : IKeyFunction
{
    public bool MayStoreValue => command.Command.MayStoreValue;

    public bool OnlyReads => command.Command.IsRead;

    public ReadOnlyMemory<byte> Run(ReadOnlySpan<KeyContent> found, Span<KeyContent?> changes, ReplicaTime time)
    {
        var keys = new KeyValue?[found.Length];
        for (var i = 0; i < keys.Length; i++) keys[i] = ToKeyValue(found[i]);
        var at = new CommandContext(time.WallMilliseconds, random, maxValueBytes, clock)
        {
            Level = clusterVersion,
            Cursors = cursors,
            Majority = time.Majority,
        };
        var answer = command.Run(keys, at);
        for (var i = 0; i < keys.Length; i++)
        {
            if (keys[i] is { } after) changes[i] = ContentOf(after);
        }
        return answer;
    }

    private static KeyValue ToKeyValue(in KeyContent found) => new(found.Exists, found.Bytes, found.ExpiresAt)
    {
        Stamp = found.ChangeToken,
        Type = found.Members?.Type ?? ObjectType.Bytes,
        Members = found.Members,
        History = found.History,
    };

    private static KeyContent ContentOf(in KeyValue after) => new(after.Exists, after.Bytes, after.ExpiresAt)
    {
        Members = after.Members,
        History = after.History,
    };
}
