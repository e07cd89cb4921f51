using KvStore.Core.Cells;
using KvStore.Core.Objects;
using KvStore.Redis.Commands.Codecs;

namespace KvStore.Redis.Commands.Objects;

/// <summary>
/// A command's working copy of a hash, list, set or sorted set; empty if the key does not exist. Every operation is charged to
/// <see cref="Work"/>. One owner; not thread-safe.
/// <para>Expired fields of a hash are hidden. They keep their ranks until a change removes them.</para>
/// </summary>
internal sealed class ObjectDraft
{
    /// <summary>A larger removal may instead rebuild the collection from the remaining members.</summary>
    private const int RebuildsFrom = 4096;

    /// <summary>About this many members share a page, which is the unit of work when a range is removed.</summary>
    private const int MembersPerPage = 16;

    /// <summary>
    /// A change also removes this many expired fields, and two for each field that it writes. They are therefore removed faster
    /// than they can be added.
    /// </summary>
    private const int FewExpired = 32;

    private readonly Members _found;
    private readonly long _expiresAt;
    private readonly bool _isPermanent;
    private Members _members;
    private long _writes;

    /// <exception cref="RefusedException">The key holds another type.</exception>
    public ObjectDraft(KeyValue current, ObjectType type, CommandContext at)
    {
        if (current.Exists && current.Type != type) throw new RefusedException(CommandErrors.WrongType);
        _found = _members = current.Exists ? current.Members! : Members.Empty(type);
        _expiresAt = current.ExpiresAt;
        At = at;
        Work = at.Work ?? new WorkBudget();
        _isPermanent = current.IsPermanent;
    }

    public CommandContext At { get; }

    public WorkBudget Work { get; }

    public SplitMix64 Random => field ??= new SplitMix64(At.Random);

    public ObjectType Type => _members.Type;

    public long Count => _members.Count - _members.CountExpired(At.ExpiryTime);

    /// <summary>The milliseconds until the next field of a hash expires; null if none will.</summary>
    public long? TimeToNextExpiry =>
        _members.Expiring == 0 ? null : _members.Cells.ByExpiry.FirstAfter(At.ExpiryTime) - At.ExpiryTime;

    /// <summary>The number of ranks: <see cref="Count"/>, plus the expired fields that are still stored.</summary>
    public long Ranks => _members.Count;

    public long Bytes => _members.Bytes;

    /// <summary>The resulting change, or null if nothing was modified.</summary>
    public Change? Change =>
        _members == _found ? null : new Change.PutMembers(WithoutSomeExpired(), _expiresAt) { IsPermanent = _isPermanent };

    public Member? Find(ReadOnlyMemory<byte> name)
    {
        Work.Spend(WorkBudget.Search, name.Length);
        return _members.Find(name.Span) is { } found && IsVisible(found) ? found : null;
    }

    public bool IsVisible(Member member) => !member.IsExpiredAt(At.ExpiryTime);

    public bool Has(ReadOnlyMemory<byte> name) => Find(name) is not null;

    public long RankOf(ReadOnlySpan<byte> name) => _members.RankOf(name);

    public long RankByScore(double score, ReadOnlySpan<byte> name) => _members.RankByScore(score, name);

    public Member MemberAt(long rank) => Walk(new RankRange(rank, rank + 1)).First();

    /// <summary>Enumerates the members by name, or a list by index.</summary>
    public IEnumerable<Member> All(bool backwards = false)
    {
        var all = Walk(new RankRange(0, Ranks), backwards);
        var count = Count;
        return count == Ranks ? all : all.Where(IsVisible).Take((int)Math.Min(count, int.MaxValue));
    }

    /// <summary>Enumerates a snapshot of a rank range, unaffected by changes during the enumeration.</summary>
    public IEnumerable<Member> Walk(RankRange ranks, bool backwards = false)
    {
        var first = backwards ? ranks.End - 1 : ranks.Start;
        return ranks.Count == 0
            ? []
            : Metered(ranks.IsByScore ? _members.ByScoreFrom(first, backwards) : _members.From(first, backwards), ranks.Count);
    }

    /// <summary>Sets a member, and returns whether it is new.</summary>
    public bool Put(ReadOnlyMemory<byte> name, ReadOnlyMemory<byte> value = default) => Put(new Member(name, value));

    /// <summary>Sets a member with its expiry, and returns whether it is new.</summary>
    public bool Put(Member member) => SetMembers(_members.With(member), member.Name.Length + member.Value.Length);

    /// <summary>Changes the expiry of an existing field.</summary>
    public void SetExpiry(Member field, long expiresAt) =>
        SetMembers(_members.WithExpiry(field.Name, expiresAt, At.Now), field.Name.Length + field.Value.Length);

    /// <summary>Removes a member, and returns whether it existed.</summary>
    public bool Remove(ReadOnlyMemory<byte> name) =>
        (_members.Expiring == 0 || Has(name)) && SetMembers(_members.Without(name), name.Length);

    public void Insert(long index, ReadOnlyMemory<byte> element) =>
        SetMembers(_members.Insert(index, element, At.Random), element.Length);

    /// <summary>Records that an element has moved within this list.</summary>
    public void MarkRotated() => _members = _members.AsRotated();

    public void Remove(RankRange ranks) => Divide(gone: [ranks], kept: ranks.Others(Count));

    public void KeepOnly(RankRange ranks) => Divide(gone: ranks.Others(Count), kept: [ranks]);

    private void Divide(RankRange[] gone, RankRange[] kept)
    {
        var count = gone.Sum(ranks => ranks.Count);
        var removalCost = _members.HasRanges ? count / MembersPerPage : count;
        if (count > RebuildsFrom && removalCost > Count - count && TryRebuild(kept) is { } rest)
        {
            _members = rest;
            return;
        }

        // From the last range to the first, so that the remaining ranks stay valid.
        for (var i = gone.Length - 1; i >= 0; i--) RemoveAll(gone[i]);
    }

    private void RemoveAll(RankRange ranks)
    {
        if (ranks.Count <= CellChange.FewRemoved)
        {
            foreach (var member in Walk(ranks)) Remove(member.Name);
        }
        else if (_members.HasRanges)
        {
            var range = new CellSpan(MemberAt(ranks.Start).Name, MemberAt(ranks.End - 1).Name);
            Work.Spend(WorkBudget.Pass * (ranks.Count / MembersPerPage));
            SetMembers(_members.Without(range), range.First.Length + range.Last.Length);
        }
        else
        {
            List<ReadOnlyMemory<byte>> names = [];
            foreach (var member in Walk(ranks))
            {
                Work.OnMemberWritten(member.Name.Length);
                names.Add(member.Name);
            }
            _members = _members.WithoutAll(names);
        }
    }

    /// <summary>Rebuilds the object from the kept ranges. Returns null if they are too large for one atomic write.</summary>
    private Members? TryRebuild(RankRange[] kept)
    {
        try
        {
            var rest = _members.RebuiltAs(MemberBuffer.Of(Type, kept.SelectMany(ranks => Walk(ranks)), Work));
            return rest.Bytes <= CommandLimits.MaxAtomicBytes ? rest : null;
        }
        catch (RefusedException refused) when (refused.Error == MemberBuffer.TooMany)
        {
            return null;
        }
    }

    private bool SetMembers(Members members, long bytes)
    {
        Work.OnMemberWritten(bytes);
        var before = Count;
        _members = members;
        _writes++;
        return Count != before;
    }

    private Members WithoutSomeExpired()
    {
        var members = _members;
        var expired = Ranks - Count;
        if (expired == 0) return members;

        // The majority may have postponed or removed these expiries.
        if (At.IsCutOff) return members;
        if (expired == Ranks) return Members.Empty(Type);
        foreach (var name in _members.NamesByExpiry().Take((int)Math.Min(expired, FewExpired + 2 * _writes)))
        {
            // The removals must not make the change too large for a batch.
            if (members.TouchedBytes + name.Length > CommandLimits.MaxAtomicBytes / 2) break;
            members = members.Without(name);
        }
        return members;
    }

    private IEnumerable<Member> Metered(IEnumerable<Member> members, long count)
    {
        Work.Spend(WorkBudget.Search);
        foreach (var member in members)
        {
            Work.OnMemberRead(member.Name.Length + member.Value.Length);
            yield return member;
            if (--count == 0) yield break;
        }
    }
}
