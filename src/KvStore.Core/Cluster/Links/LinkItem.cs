namespace KvStore.Core.Links;

/// <summary>The role of a <see cref="LinkItem"/>.</summary>
internal enum LinkItemKind : byte
{
    /// <summary>A one-way message.</summary>
    Tell = 0,

    /// <summary>A request. The reply carries its correlation number.</summary>
    Ask = 1,

    /// <summary>The reply to the receiver's request with this correlation number.</summary>
    Answer = 2,

    /// <summary>A part of a message that is too large for one batch. The last part has one of the other kinds.</summary>
    Part = 3,
}

/// <summary>One message in a batch, or a part of one.</summary>
/// <param name="Kind">The role of the item.</param>
/// <param name="Correlation">The request's number; 0 for a one-way message. For a part, the number of the split message on this
/// link.</param>
/// <param name="Due">The deadline on the sender's monotonic clock; <see cref="TimeSpan.MaxValue"/> for none.</param>
/// <param name="PartsOf">For the last part of a split message, the number that its other parts carried; otherwise 0.</param>
/// <param name="Offset">For a part, its byte offset in the message.</param>
/// <param name="Body">The message.</param>
internal readonly record struct LinkItem(
    LinkItemKind Kind, ulong Correlation, TimeSpan Due, ulong PartsOf, int Offset, ReadOnlyMemory<byte> Body)
{
    /// <summary>The approximate size of an item without its body, in bytes.</summary>
    public const int Overhead = 24;

    /// <summary>
    /// The number of entries that a request has, or that a reply answers. It is 0 for a request without entries, and for a reply
    /// that ends its request.
    /// </summary>
    public ushort Entries { get; init; }

    /// <summary>The body in decoded form, if the connection has decoded it. The link only passes it on.</summary>
    public object? Decoded { get; init; }

    /// <summary>The number of requests or replies that the item stands for, in limits and metrics.</summary>
    public int Weight => Math.Max(1, (int)Entries);

    /// <summary>The size that counts toward the limits, in bytes.</summary>
    public int Size => Body.Length + Overhead;

    /// <summary>Returns an item that contains an entire message.</summary>
    public static LinkItem Of(LinkItemKind kind, ulong correlation, TimeSpan due, ReadOnlyMemory<byte> body, int entries = 0) =>
        new(kind, correlation, due, PartsOf: 0, Offset: 0, body) { Entries = (ushort)entries };
}
