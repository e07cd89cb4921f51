using System.Globalization;

namespace KvStore.Core.Identity;

/// <summary>
/// Identifies one client operation across its retries. Two dots with the same request id are one sibling, and a strong key
/// replies to a repeated request with the first result.
/// </summary>
/// <param name="Session">64 random bits generated once by the client, or by the listener on its behalf.</param>
/// <param name="Sequence">The number of the operation within the session, counted from 1.</param>
internal readonly record struct RequestId(ulong Session, ulong Sequence) : IComparable<RequestId>
{
    /// <summary>The absent id. Client operations never use it.</summary>
    public static readonly RequestId None;

    /// <summary>Whether this is the absent id.</summary>
    public bool IsNone => Session == 0 && Sequence == 0;

    /// <summary>Whether it identifies a client's operation, which may be retried.</summary>
    public bool IsOfClient => Session != 0;

    /// <summary>Returns an id for a write that a node has derived from commands.</summary>
    /// <param name="hash">Tells the write apart from its siblings.</param>
    public static RequestId OfNode(ulong hash) => new(Session: 0, hash | 1);

    // Written out for the same reason as in NodeId.
    public bool Equals(RequestId other) => Session == other.Session && Sequence == other.Sequence;

    public override int GetHashCode() => unchecked((Session.GetHashCode() * -1521134295) + Sequence.GetHashCode());

    public int CompareTo(RequestId other) =>
        Session != other.Session ? Session.CompareTo(other.Session) : Sequence.CompareTo(other.Sequence);

    public static bool operator <(RequestId a, RequestId b) => a.CompareTo(b) < 0;

    public static bool operator >(RequestId a, RequestId b) => a.CompareTo(b) > 0;

    public static bool operator <=(RequestId a, RequestId b) => a.CompareTo(b) <= 0;

    public static bool operator >=(RequestId a, RequestId b) => a.CompareTo(b) >= 0;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Session:x16}-{Sequence}");
}
