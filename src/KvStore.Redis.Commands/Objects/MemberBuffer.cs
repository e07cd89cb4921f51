using KvStore.Core.Cells;
using KvStore.Core.Objects;
using KvStore.Redis.Commands.Codecs;

namespace KvStore.Redis.Commands.Objects;

/// <summary>Collects members in memory, up to the size limit of an atomic write.</summary>
internal static class MemberBuffer
{
    /// <summary>The memory of a collected member, beside its bytes, which belong to its source.</summary>
    private const int MemberBytes = 64;

    public static readonly Reply.Error TooMany = new(
        "ERR",
        $"the result has more than {CommandLimits.MaxAtomicBytes} bytes; nothing was changed. "
        + "Work on it in parts, with LRANGE, HSCAN, SSCAN or ZSCAN.");

    /// <summary>Builds an object from uniquely named members in any order.</summary>
    public static Members Of(ObjectType type, IEnumerable<Member> members, WorkBudget work) =>
        Members.OfSorted(type, Sorted(members, ByName, work));

    public static IEnumerable<Member> OfList(IEnumerable<ReadOnlyMemory<byte>> elements, ulong random) =>
        elements.Select((element, index) => new Member(ListPosition.Of(index, random), element));

    public static List<Member> Sorted(IEnumerable<Member> members, Comparison<Member> order, WorkBudget work)
    {
        var all = new List<Member>();
        var bytes = 0L;
        foreach (var member in members)
        {
            bytes += SizeOf(member);
            if (bytes > CommandLimits.MaxAtomicBytes) throw new RefusedException(TooMany);
            work.Hold(MemberBytes);
            work.Spend(WorkBudget.Search);
            all.Add(member);
        }
        all.Sort(order);
        return all;
    }

    /// <summary>Returns the first members in an order. It holds only that many, however long the input is.</summary>
    public static List<Member> First(long count, IEnumerable<Member> members, Comparison<Member> order, WorkBudget work)
    {
        var lastOnTop = new PriorityQueue<Member, Member>(Comparer<Member>.Create((a, b) => order(b, a)));
        var bytes = 0L;
        foreach (var member in members)
        {
            work.Spend(WorkBudget.Pass);
            bytes += SizeOf(member);
            if (lastOnTop.Count < count)
            {
                work.Hold(2 * MemberBytes);
                lastOnTop.Enqueue(member, member);
            }
            else bytes -= SizeOf(lastOnTop.EnqueueDequeue(member, member));
            if (bytes > CommandLimits.MaxAtomicBytes) throw new RefusedException(TooMany);
        }
        return Sorted(lastOnTop.UnorderedItems.Select(static item => item.Element), order, work);
    }

    public static int ByName(Member a, Member b) => a.Name.Span.SequenceCompareTo(b.Name.Span);

    public static int ByScore(Member a, Member b)
    {
        var order = a.Score.CompareTo(b.Score);
        return order != 0 ? order : ByName(a, b);
    }

    private static long SizeOf(Member member) => Cell.Overhead + member.Name.Length + member.Value.Length;
}
