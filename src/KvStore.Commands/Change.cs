using System.Diagnostics;

namespace KvStore.Commands;

/// <summary>What a command makes of what a key holds. A closed set: whoever stores a change knows every case.</summary>
public abstract record Change
{
    private Change()
    {
    }

    public static readonly Change Deletion = new Delete();

    /// <summary>What the key holds after it.</summary>
    public Held After(Held before) => this switch
    {
        Put put => new Held(true, put.Value, put.ExpiresAt, before.NextVersion),
        Expire expire => before with { ExpiresAt = expire.At, Version = before.NextVersion },
        Delete => before.Emptied() with { Version = before.NextVersion },
        _ => throw new UnreachableException(),
    };

    /// <summary>A value takes the place of all that is there.</summary>
    /// <param name="Value">Its bytes.</param>
    /// <param name="ExpiresAt">When it goes, in milliseconds since 1970 (UTC); 0 for never.</param>
    public sealed record Put(ReadOnlyMemory<byte> Value, long ExpiresAt = 0) : Change;

    /// <summary>What is there stays, until another time.</summary>
    /// <param name="At">In milliseconds since 1970 (UTC); 0 for ever.</param>
    public sealed record Expire(long At) : Change;

    /// <summary>There is nothing any more.</summary>
    public sealed record Delete : Change;
}
