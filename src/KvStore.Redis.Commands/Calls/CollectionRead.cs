using KvStore.Core;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.RollingUpgrade;
using KvStore.Redis.Commands.Dumps;
using KvStore.Redis.Commands.Transactions;

namespace KvStore.Redis.Commands.Calls;

/// <summary>
/// One attempt to read all pages of a key for an export. The owner sends <see cref="Next"/> and passes the reply to
/// <see cref="Take"/>, until no request is left. Not thread-safe.
/// <para>Invariant: a complete read is one page, or its pages were read between two equal ids of the collection.</para>
/// </summary>
/// <param name="key">The key.</param>
/// <param name="level">The cluster version. Below 7, nodes have no ids, so every write counts as a replacement.</param>
/// <param name="attempt">The number of the attempt, from 1.</param>
/// <param name="createFile">Creates the temporary file for a large collection.</param>
internal sealed class CollectionRead(Key key, int level, int attempt, Func<IScratchFile> createFile) : IDisposable
{
    public const int MaxAttempts = 5;

    private readonly MemberSpool _members = new(createFile);
    private Step _step;
    private ulong _id;

    private enum Step
    {
        IdBefore,
        Pages,
        IdAfter,
        Complete,
        Replaced,
    }

    /// <summary>The next request, or null if the attempt has ended.</summary>
    public Invocation? Next => _step switch
    {
        Step.IdBefore or Step.IdAfter => AskId(key, level),
        Step.Pages => ExportPage.Ask(key, LastPage?.Next, PageMembers),
        _ => null,
    };

    /// <summary>Whether the result is valid. Otherwise the key was replaced or removed, and must be read again.</summary>
    public bool IsComplete => _step == Step.Complete;

    /// <summary>The page with the key's type and expiry, and the value of a string. Null if the key does not exist.</summary>
    public ExportPage? LastPage { get; private set; }

    /// <summary>The members of all pages. They can be read until this instance is disposed.</summary>
    public IEnumerable<Member> Members => _members.From(0);

    /// <summary>A large page delays the partition's other keys, but a collection that fits into it is read atomically.</summary>
    private int PageMembers => attempt == 1 ? ExportPage.UsualCount : int.MaxValue;

    /// <summary>Asks for a number that changes when a collection is replaced, removed or reordered.</summary>
    public static Invocation AskId(Key key, int level) =>
        Version7.PagesHaveIds(level) ? ObjectCalls.Of(ExportPage.IdCommand, key) : ReadMark.Of(key.Memory);

    /// <summary>Parses the reply to <see cref="AskId"/>.</summary>
    public static ulong IdOf(Key key, int level, Reply reply) =>
        Version7.PagesHaveIds(level) ? (ulong)ObjectCalls.Number(reply) : ReadMark.Watch(key.Memory, reply).Mark;

    public void Take(Reply reply)
    {
        Invariant.Check(Next is not null);
        if (_step == Step.Pages) _step = TakePage(ExportPage.Read(reply));
        else if (_step == Step.IdAfter) _step = IdOf(key, level, reply) == _id ? Step.Complete : Step.Replaced;
        else
        {
            _id = IdOf(key, level, reply);
            _step = Step.Pages;
        }
    }

    public void Dispose() => _members.Dispose();

    private Step TakePage(ExportPage? page)
    {
        var isFirst = LastPage is null;
        if (!isFirst && page?.Type != LastPage!.Type) return Step.Replaced;
        LastPage = page;
        foreach (var member in page?.Members ?? []) _members.Add(member);
        if (page?.Next is not null) return Step.Pages;
        return isFirst ? Step.Complete : Step.IdAfter;
    }
}
