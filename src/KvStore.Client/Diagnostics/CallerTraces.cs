using System.Diagnostics;

namespace KvStore.Client.Diagnostics;

/// <summary>
/// The parents of the spans of a request that does not run in its callers' <see cref="Activity.Current"/>, such as a journal
/// write. They are contexts, because an activity that has stopped cannot become current again. Thread-safe.
/// </summary>
internal static class CallerTraces
{
    private static readonly AsyncLocal<IReadOnlyList<ActivityContext>?> Parents = new();

    /// <summary>A value that an async method sets lasts until the method returns. Empty: the current activity applies.</summary>
    public static IReadOnlyList<ActivityContext> Current
    {
        get => Parents.Value ?? [];
        set => Parents.Value = value.Count == 0 ? null : value;
    }
}
