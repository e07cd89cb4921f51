namespace KvStore.Redis.Commands;

/// <summary>The type of a <see cref="Reply.Marked"/>. The numbers are part of the wire format.</summary>
internal enum ReplyMark
{
    /// <summary>1 for true, 0 for false.</summary>
    Truth = 0,

    /// <summary>The digits of a floating-point number.</summary>
    Fraction = 1,

    /// <summary>The digits of a whole number of any size.</summary>
    BigNumber = 2,

    /// <summary>A verbatim string for display.</summary>
    Verbatim = 3,

    /// <summary>A list of alternating names and values.</summary>
    Pairs = 4,

    /// <summary>A list that is a set.</summary>
    Members = 5,

    /// <summary>A flat list whose consecutive items form pairs.</summary>
    Couples = 6,

    /// <summary>A null list.</summary>
    NoList = 7,

    /// <summary>A list of two-item lists, each a name and its value.</summary>
    Keyed = 8,
}
