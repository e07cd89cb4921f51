using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Membership;

/// <summary>
/// The empty nodes that ask to be admitted without an operator. Owned by the ring owner; not thread-safe.
/// <para>Invariants: (1) there is one for each address, and at most <see cref="Ring.MaxMembers"/>; (2) one that has stopped
/// asking is forgotten, because a change that includes it would not end.</para>
/// </summary>
internal sealed class Applicants
{
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(5);

    private readonly List<(Applicant Applicant, TimeSpan At)> _requests = [];

    public void OnRequest(RingChange.Join join, string replaces, TimeSpan now, DiskUse? disk = null)
    {
        var (earlier, at) = _requests.Find(known => known.Applicant.Join == join);
        _requests.RemoveAll(known => known.Applicant.Id == join.Node || known.Applicant.Address == join.Member.Address);
        var waited = earlier is null ? TimeSpan.Zero : earlier.Waited + now - at;
        if (_requests.Count < Ring.MaxMembers) _requests.Add((new Applicant(join, replaces, waited) { Disk = disk }, now));
    }

    /// <summary>Returns those that the ring can admit, ordered by id.</summary>
    public List<Applicant> For(Ring ring, TimeSpan now)
    {
        _requests.RemoveAll(known => now - known.At > Lifetime || RingPlanner.RefuseOne(ring, known.Applicant.Join) is not null);
        return [.. _requests.Select(known => known.Applicant).OrderBy(applicant => applicant.Id)];
    }

    public void Clear() => _requests.Clear();
}

/// <param name="Join">The node's request.</param>
/// <param name="Replaces">The HOST:PORT or the start of the id of the member that its settings name, or empty.</param>
/// <param name="Waited">The time between its first and its latest request.</param>
internal sealed record Applicant(RingChange.Join Join, string Replaces, TimeSpan Waited)
{
    private const int ShortestIdPrefix = 4;

    /// <summary>Its disk, if it has reported that.</summary>
    public DiskUse? Disk { get; init; }

    public NodeId Id => Join.Node;

    public string Address => Join.Member.Address;

    /// <summary>Whether its address identifies it. An IP address may be inherited from a member that only restarts.</summary>
    public bool HasStableName => Address[..Math.Max(0, Address.LastIndexOf(':'))].Trim('[', ']') is var host
        && (host == "::1" || host.StartsWith("127.", StringComparison.Ordinal)
            || (!host.Contains(':', StringComparison.Ordinal) && host.Any(char.IsLetter)));

    public bool Names(RingMember member) => member.Address == Replaces
        || (Replaces.Length >= ShortestIdPrefix && member.Id.ToString().StartsWith(Replaces, StringComparison.OrdinalIgnoreCase));
}
