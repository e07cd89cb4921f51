using KvStore.Commands;
using KvStore.Core.Homes;

namespace KvStore.Node.Coordination;

/// <summary>A command as the turn of its keys runs it.</summary>
internal sealed class CommandFunction(SentCommand command, ulong random, int maxValueBytes, Func<TimeSpan> clock) : IKeyFunction
{
    public bool NeedsRoom => command.Command.NeedsRoom;

    public ReadOnlyMemory<byte> Run(ReadOnlySpan<KeyContent> found, Span<KeyContent?> made, long wallMilliseconds)
    {
        var keys = new Held?[found.Length];
        for (var i = 0; i < keys.Length; i++) keys[i] = new Held(found[i].Exists, found[i].Bytes, found[i].ExpiresAt) { Stamp = found[i].Stamp };
        var answer = command.Run(keys, new Circumstances(wallMilliseconds, random, maxValueBytes, clock));
        for (var i = 0; i < keys.Length; i++)
        {
            if (keys[i] is { } after) made[i] = new KeyContent(after.Exists, after.Bytes, after.ExpiresAt);
        }
        return answer;
    }
}
