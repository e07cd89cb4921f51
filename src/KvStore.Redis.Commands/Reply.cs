namespace KvStore.Redis.Commands;

/// <summary>
/// A command's reply, independent of the protocol. A closed set: the listeners and <see cref="Codecs.ReplyCodec"/> handle every
/// case.
/// </summary>
internal abstract record Reply
{
    private Reply()
    {
    }

    public static readonly Reply Ok = new Status("OK");
    public static readonly Reply None = new Nothing();
    public static readonly Reply Zero = new Integer(0);
    public static readonly Reply One = new Integer(1);

    /// <summary>Returns a key's value, or nil if it has none.</summary>
    public static Reply Of(KeyValue current) => current.Exists ? new Bytes(current.Bytes) : None;

    /// <summary>A short status, such as OK or a type name.</summary>
    public sealed record Status(string Word) : Reply;

    /// <summary>An error that explains why nothing was done.</summary>
    /// <param name="Code">The machine-readable code, such as "ERR" or "MISMATCH".</param>
    /// <param name="Text">The human-readable message.</param>
    public sealed record Error(string Code, string Text) : Reply;

    public sealed record Integer(long Value) : Reply;

    public sealed record Bytes(ReadOnlyMemory<byte> Value) : Reply;

    /// <summary>The nil reply.</summary>
    public sealed record Nothing : Reply;

    public sealed record List(IReadOnlyList<Reply> Items) : Reply;

    /// <summary>An ordered list of names and values.</summary>
    public sealed record Map(IReadOnlyList<KeyValuePair<string, Reply>> Entries) : Reply;

    /// <summary>A reply of a type that not every client supports.</summary>
    /// <param name="Mark">The type.</param>
    /// <param name="Plain">The fallback for the other clients.</param>
    public sealed record Marked(ReplyMark Mark, Reply Plain) : Reply;
}
