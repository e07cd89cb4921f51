using System.Collections.Concurrent;
using KvStore.Transfer.Sources;

namespace KvStore.Transfer.Following;

/// <summary>The user's choices for an import from a server, or an export to one. Thread-safe.</summary>
/// <param name="mapping">Selects the keys, and assigns them to buckets.</param>
/// <param name="remark">Shows a message.</param>
internal sealed class FollowRules(KeyMapping mapping, Action<string> remark)
{
    private const string SkipAdvice = "Add --skip-refused to continue without it.";

    private readonly ConcurrentDictionary<SourceKey, bool> _skipped = [];

    public KeyMapping Mapping => mapping;

    public bool SkipsRefused { get; init; }

    /// <summary>Whether a snapshot is followed even if it lacks most keys. See <see cref="SourceLoss"/>.</summary>
    public bool AcceptsLoss { get; init; }

    public FollowRules With(KeyMapping other) => new(other, remark) { SkipsRefused = SkipsRefused, AcceptsLoss = AcceptsLoss };

    public void Remark(string text) => remark(text);

    /// <exception cref="TransferAbortedException">The key is selected, and may not be skipped.</exception>
    public void Refuse(SourceKey key, string reason)
    {
        if (mapping.BucketOf(key) is null) return;
        if (!SkipsRefused) throw new TransferAbortedException($"The {key} cannot be imported: {reason} {SkipAdvice}");
        if (_skipped.TryAdd(key, true)) remark($"skipping {key}: {reason}");
    }

    /// <exception cref="TransferAbortedException">The source seems to have lost its data.</exception>
    public void CheckForLoss(long before, long now)
    {
        if (SourceLoss.IsLikely(before, now) && !AcceptsLoss)
            throw new TransferAbortedException($"Redis has {now:N0} keys where it had {before:N0}. {SourceLoss.Advice}");
    }

    /// <exception cref="TransferAbortedException">Libraries may not be skipped.</exception>
    public void RefuseLibraries()
    {
        const string Reason = "The server has a library of functions, which is not imported. Load it with FUNCTION LOAD.";
        if (!SkipsRefused) throw new TransferAbortedException($"{Reason} {SkipAdvice}");
        remark(Reason);
    }
}
