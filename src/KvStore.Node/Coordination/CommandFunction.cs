using KvStore.Commands;
using KvStore.Commands.Objects;
using KvStore.Core.Homes;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using KvStore.Core.Replication;

namespace KvStore.Node.Coordination;

/// <summary>A command as the turn of its keys runs it.</summary>
internal sealed class CommandFunction(SentCommand command, ulong random, int maxValueBytes, Func<TimeSpan> clock, int level, MemberCursors cursors)
    : IKeyFunction
{
    public bool NeedsRoom => command.Command.NeedsRoom;

    public bool OnlyReads => command.Command.IsRead;

    public ReadOnlyMemory<byte> Run(ReadOnlySpan<KeyContent> found, Span<KeyContent?> made, ReplicaTime time)
    {
        var keys = new Held?[found.Length];
        for (var i = 0; i < keys.Length; i++) keys[i] = HeldOf(found[i]);
        var at = new Circumstances(time.WallMilliseconds, random, maxValueBytes, clock) { Level = level, Cursors = cursors, Majority = time.Majority };
        var answer = command.Run(keys, at);
        for (var i = 0; i < keys.Length; i++)
        {
            if (keys[i] is { } after) made[i] = ContentOf(after);
        }
        return answer;
    }

    private static Held HeldOf(in KeyContent found) => new(found.Exists, found.Bytes, found.ExpiresAt)
    {
        Stamp = found.Stamp,
        Type = found.Members?.Type ?? ObjectType.Bytes,
        Members = found.Members,
        History = found.History,
    };

    private KeyContent ContentOf(in Held after) => new(after.Exists, after.Bytes, after.ExpiresAt)
    {
        Members = after.Members,
        History = level >= RingLevel.Objects ? after.History : ValueHistory.Replaced,
    };
}
