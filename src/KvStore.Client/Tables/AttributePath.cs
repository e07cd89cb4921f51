using System.Text.Json.Serialization.Metadata;

namespace KvStore.Client.Tables;

/// <summary>A place in an item, and what the item's type declares about it.</summary>
/// <param name="Name">The path as the application has written it.</param>
/// <param name="Type">Its declared type; null if the item's type does not have it.</param>
/// <param name="Member">The property at its end, which may have a converter of its own; null for an element.</param>
internal sealed record AttributePath(string Name, Type? Type, JsonPropertyInfo? Member = null)
{
    public static readonly AttributePath Unknown = new("", Type: null);

    /// <summary>The name of the attribute if the path has one step; otherwise null.</summary>
    public string? Attribute { get; init; }
}
