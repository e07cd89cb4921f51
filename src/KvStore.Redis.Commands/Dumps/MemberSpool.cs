using KvStore.Core.Binary;
using KvStore.Core.Cells;
using KvStore.Core.Objects;

namespace KvStore.Redis.Commands.Dumps;

/// <summary>
/// Collects members so that they can be read more than once. A large object overflows into a temporary file, in blocks. One
/// owner; not thread-safe.
/// </summary>
/// <param name="createFile">Creates the file, when it is first needed.</param>
/// <param name="blockBytes">The approximate size of the members that stay in memory.</param>
internal sealed class MemberSpool(Func<IScratchFile> createFile, int blockBytes = MemberSpool.UsualBlockBytes) : IDisposable
{
    public const int UsualBlockBytes = 1 << 20;

    private readonly List<(long Offset, int Length, int Count)> _blocks = [];
    private readonly List<Member> _recent = [];
    private IScratchFile? _file;
    private long _recentBytes;

    public long Count { get; private set; }

    public void Add(Member member)
    {
        _recent.Add(member);
        Count++;
        if ((_recentBytes += Cell.Overhead + member.Name.Length + member.Value.Length) > blockBytes) WriteBlock();
    }

    /// <summary>Enumerates the members from an index, in the order in which they were added.</summary>
    public IEnumerable<Member> From(long index)
    {
        foreach (var (offset, length, count) in _blocks)
        {
            foreach (var member in index < count ? ReadBlock(offset, length, count).Skip((int)index) : []) yield return member;
            index = Math.Max(0, index - count);
        }
        foreach (var member in _recent.Skip((int)index)) yield return member;
    }

    public void Dispose() => _file?.Dispose();

    private void WriteBlock()
    {
        var block = new FieldBuffer((int)_recentBytes);
        foreach (var member in _recent)
        {
            block.Bytes(member.Name.Span);
            block.Bytes(member.Value.Span);
            block.Count(member.ExpiresAt);
        }
        _file ??= createFile();
        _blocks.Add((_file.Append(block.Written.Span), block.Written.Length, _recent.Count));
        _recent.Clear();
        _recentBytes = 0;
    }

    private Member[] ReadBlock(long offset, int length, int count)
    {
        var members = new Member[count];
        var reader = new FieldReader(_file!.Read(offset, length));
        for (var i = 0; i < count; i++) members[i] = new Member(reader.Bytes(), reader.Bytes()) { ExpiresAt = reader.Time() };
        return members;
    }
}
