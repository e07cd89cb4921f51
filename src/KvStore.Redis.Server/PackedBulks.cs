using System.Collections;
using KvStore.Redis.Commands.Codecs;

namespace KvStore.Redis.Server;

/// <summary>The items of an array of bulk strings, which <see cref="RespWriter"/> writes in one pass over their bytes.</summary>
internal sealed class PackedBulks(PackedStrings strings) : IReadOnlyList<RespReply>
{
    public PackedStrings Strings => strings;

    public int Count => strings.Count;

    public RespReply this[int index] => Replies.Of(strings[index]);

    public IEnumerator<RespReply> GetEnumerator() => strings.Select(Replies.Of).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
