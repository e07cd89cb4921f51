using System.Text;
using KvStore.Core.Changes;
using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Client;

/// <summary>An event of a change feed.</summary>
/// <typeparam name="T">The type of the bucket's values.</typeparam>
/// <param name="kind">What it reports.</param>
/// <param name="key">The key; none for the beginning and the end of a snapshot.</param>
/// <param name="value">Returns <see cref="Value"/>; null if there is none.</param>
public sealed class FeedEvent<T>(FeedEventKind kind, Key key = default, Func<T?>? value = null)
{
    /// <summary>What it reports.</summary>
    public FeedEventKind Kind => kind;

    /// <summary>The key's bytes; none for the beginning and the end of a snapshot.</summary>
    public Key Key => key;

    /// <summary>The key as UTF-8 text.</summary>
    public string Name => Encoding.UTF8.GetString(key.Span);

    /// <summary>What the key holds: a value, or a kind of collection.</summary>
    public ObjectType Type { get; init; }

    /// <summary>
    /// The value with its siblings merged, or the default of <typeparamref name="T"/> if the key has none. It is deserialized on
    /// each use, so that a value of another type does not stop the feed.
    /// </summary>
    /// <exception cref="KvException">The bytes are not a value of this type.</exception>
    public T? Value => value is null ? default : value();

    /// <summary>The stored bytes of the concurrent values, the latest last.</summary>
    public IReadOnlyList<KvValue> Siblings { get; init; } = [];

    /// <summary>The expiry of the collection or of the latest value; null for none.</summary>
    public DateTimeOffset? ExpiresAt { get; init; }

    /// <summary>The members of a collection that were written.</summary>
    public IReadOnlyList<FeedMember> Members { get; init; } = [];

    /// <summary>The names of the members that were removed.</summary>
    public IReadOnlyList<KvValue> Removed { get; init; } = [];

    /// <summary>Whether the next event has further members of the same collection, unless the key has been replaced.</summary>
    public bool HasMore { get; init; }

    /// <inheritdoc/>
    public override string ToString() => key.IsNone ? $"{kind}" : $"{kind} {key}";
}
