using KvStore.Redis.Commands.Objects;

namespace KvStore.Redis.Commands.Arrays;

/// <summary>The commands that use an array as a log or a ring buffer.</summary>
internal static class CursorCommands
{
    public static OnArray Insert(Arguments arguments) => array => (ulong)arguments.Count - 1 <= ulong.MaxValue - array.Next
        ? Append(array, arguments.From(1), ulong.MaxValue)
        : throw new RefusedException("insert index overflow");

    /// <summary>The length stands for the last size. A resize keeps the newest elements, back to the first gap.</summary>
    public static OnArray Ring(Arguments arguments)
    {
        var given = arguments.AtLeast(1, long.MinValue, "invalid size");
        var size = given > 0
            ? (ulong)given
            : throw new RefusedException("size must be positive");
        return array =>
        {
            var length = array.Length;
            var next = array.Next;
            var hasWrapped = next > 0 && next < length;
            if (size == length || (size > length && !hasWrapped)) return Append(array, arguments.From(2), size);
            var kept = array.Newest(((next > 0 ? next : length) - 1) % length, Math.Min(size, length))
                .TakeWhile(one => one is Reply.Bytes).Select(one => ((Reply.Bytes)one).Value).Reverse().ToList();
            array.Remove(0, length - 1);
            return Append(array, kept.Concat(arguments.From(2)), size);
        };
    }

    public static OnArray Seek(Arguments arguments)
    {
        var next = arguments.ArrayIndex(1, ulong.MaxValue);
        return array =>
        {
            if (array.Exists) array.Next = next;
            return MemberReplies.Of(array.Exists);
        };
    }

    public static OnArray LastItems(Arguments arguments)
    {
        var count = (ulong)Math.Max(0, arguments.AtLeast(1, long.MinValue, "invalid COUNT"));
        if (count > 0 && arguments.Count > 3) throw arguments.WrongNumber();
        if (count > 0 && arguments.Count == 3 && arguments.Option(2) != "REV") throw RefusedException.Syntax();
        return array =>
        {
            var length = array.Length;
            var next = array.Next;
            if (length == 0) return new Reply.List([]);
            var newest = MemberReplies.List(
                array.Newest((next > 0 ? next : length) - 1, Math.Min(count, (ulong)array.Count)));
            return arguments.Count == 3 ? newest : new Reply.List([.. newest.Items.Reverse()]);
        };
    }

    /// <summary>Returns the last index that was written.</summary>
    private static Reply Append(ArrayDraft array, IEnumerable<ReadOnlyMemory<byte>> values, ulong size)
    {
        var next = array.Next;
        foreach (var value in values)
        {
            next %= size;
            array.Put(next++, value);
        }
        array.Next = next;
        return ArrayCells.ReplyOf(next - 1);
    }
}
