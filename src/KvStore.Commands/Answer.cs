namespace KvStore.Commands;

/// <summary>What a command answers, for any port to print. A closed set: ports and <see cref="Codecs.AnswerCodec"/> know every case.</summary>
public abstract record Answer
{
    private Answer()
    {
    }

    public static readonly Answer Ok = new Status("OK");
    public static readonly Answer None = new Nothing();
    public static readonly Answer Zero = new Integer(0);
    public static readonly Answer One = new Integer(1);

    /// <summary>The value, or that there is none.</summary>
    public static Answer Of(Held held) => held.Exists ? new Bytes(held.Bytes) : None;

    /// <summary>One word that says how it went or what something is.</summary>
    public sealed record Status(string Word) : Answer;

    /// <summary>Why nothing was done.</summary>
    /// <param name="Code">For programs: "ERR", "MISMATCH".</param>
    /// <param name="Text">For people.</param>
    public sealed record Error(string Code, string Text) : Answer;

    public sealed record Integer(long Value) : Answer;

    public sealed record Bytes(ReadOnlyMemory<byte> Value) : Answer;

    /// <summary>There is no such thing.</summary>
    public sealed record Nothing : Answer;

    public sealed record List(IReadOnlyList<Answer> Items) : Answer;

    /// <summary>Names and what they stand for, in this order.</summary>
    public sealed record Map(IReadOnlyList<KeyValuePair<string, Answer>> Entries) : Answer;

    /// <summary>An answer in a type that not every client knows.</summary>
    /// <param name="Mark">The type.</param>
    /// <param name="Plain">What the other clients get.</param>
    public sealed record Marked(AnswerMark Mark, Answer Plain) : Answer;
}
