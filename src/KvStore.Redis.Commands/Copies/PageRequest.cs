using KvStore.Core.Binary;
using KvStore.Core.Calls;

namespace KvStore.Redis.Commands.Copies;

/// <summary>The pages of a collection that its copy asks for.</summary>
/// <param name="Missed">The addresses of the pages that a command has needed. They are always sent.</param>
/// <param name="Names">The members whose paths are probably needed.</param>
/// <param name="Ahead">The addresses of the subtrees to read ahead, most useful first.</param>
/// <param name="Budget">The bytes to spend on <paramref name="Names"/> and <paramref name="Ahead"/>.</param>
internal sealed record PageRequest(long[] Missed, ReadOnlyMemory<byte>[] Names, long[] Ahead, long Budget)
{
    public ReadOnlyMemory<byte> Encode()
    {
        var fields = new FieldBuffer();
        foreach (var pages in (long[][])[Missed, Ahead])
        {
            fields.Count(pages.Length);
            foreach (var page in pages) fields.Count(page);
        }
        fields.Count(Names.Length);
        foreach (var name in Names) fields.Bytes(name.Span);
        fields.Count(Budget);
        return fields.Written;
    }

    public static PageRequest Parse(ReadOnlyMemory<byte> bytes)
    {
        var fields = new FieldReader(bytes);
        var missed = ReadPages(ref fields);
        var ahead = ReadPages(ref fields);
        var names = new ReadOnlyMemory<byte>[fields.Items()];
        for (var i = 0; i < names.Length; i++) names[i] = fields.Bytes();
        var request = new PageRequest(missed, names, ahead, fields.Count(BatchLimits.MaxWrittenBytes));
        return fields.IsDone ? request : throw RefusedException.Syntax();
    }

    private static long[] ReadPages(ref FieldReader fields)
    {
        var pages = new long[fields.Items()];
        for (var i = 0; i < pages.Length; i++) pages[i] = fields.Count();
        return pages;
    }
}
