using KvStore.Core.Identity;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// Completes a copy with an image of the source's rows instead of pages. <see cref="CatchUp"/> fetches nothing meanwhile. Owned
/// by a <see cref="PartitionLog"/>.
/// <para>Invariants: (1) the rows are replaced only after a synced state says that none of them is copied, and the state says
/// that they are complete only after that; (2) the member applies nothing while they are being replaced; (3) an image never
/// lowers the applied slot, and changes no promise. <c>LogImageSpec</c> checks these.</para>
/// </summary>
internal sealed class ImageCopy(LogMember member, Standings standings, LogOptions options, LogOutput output)
{
    private NodeId _source;
    private LogImage? _installing;

    /// <summary>The images begun since the member was last up to date. One that it cannot catch up from counts too.</summary>
    private int _attempts;

    public bool IsRunning => !_source.IsNone;

    /// <summary>Whether the rows are being replaced.</summary>
    public bool IsInstalling => _installing is not null;

    /// <summary>The time at which the other members are reminded to keep their batches.</summary>
    public TimeSpan? NextTick { get; private set; }

    /// <summary>Whether the next fetch asks for an image. After repeated failures, the member copies pages.</summary>
    public bool IsWanted => _attempts < options.MaxImageAttempts;

    public void OnUpToDate() => _attempts = 0;

    public void Begin(NodeId source, in LogView view)
    {
        Invariant.Check(!IsRunning, "one image is taken at a time");

        // The rows are replaced, and the node crashes before it has stored their slot. They must then count for nothing.
        member.Distrust();
        _source = source;
        _attempts++;
        Remind(view);
        output.Effects.Add(new LogEffect.FetchImage(source));
    }

    /// <summary>Returns false if there is no usable image, which ends the attempt.</summary>
    public bool OnFetched(LogImage? image, in LogView view)
    {
        Invariant.Check(IsRunning && !IsInstalling, "an image arrives once");
        if (image is null || !MayInstall(image, view))
        {
            End();
            return false;
        }
        Invariant.Check(member.State.CopyFrom is [], "no page is copied while an image is fetched");
        _installing = image;
        member.Flush();
        output.Effects.Add(new LogEffect.InstallImage());
        return true;
    }

    /// <summary>Ends the attempt, and returns whether the member is complete.</summary>
    public bool OnInstalled(bool isDone, in LogView view)
    {
        Invariant.Check(_installing is not null, "an image is installed once");
        var image = _installing;

        // A rewind may have given up the source's batches while the rows were being replaced.
        var isComplete = isDone && MayInstall(image, view);
        End();
        if (isComplete) member.CompleteWith(image);
        return isComplete;
    }

    /// <param name="isDamaged">Whether the member has found damage, which only the beginning of a copy contains.</param>
    /// <param name="view">The current view.</param>
    public void Advance(bool isDamaged, in LogView view)
    {
        if (!IsRunning) return;
        var isPointless = isDamaged || member.State.IsComplete || !view.IsUnsuspected(_source);
        if (isPointless && !IsInstalling) End();
        else if (view.Now >= NextTick) Remind(view);
    }

    private bool MayInstall(LogImage image, in LogView view)
    {
        var state = member.State;

        // An operator has salvaged the rows meanwhile, or the source has the log of buckets that were all dropped.
        if (state.IsComplete || image.Since != state.Since) return false;

        // The source loses its last batch in a power failure. Its rows would lack a batch that this member counts as applied.
        if (image.Slot < state.Applied.Slot) return false;
        if (standings.IsForeign(_source) || LogQuorums.Excludes(view, _source)) return false;
        if (!state.Contradicts(new LogMessage.Fetched(image.Previous, [image.Last], image.Slot, Page: null))) return true;

        // The image would replace one history with another, without a checkpoint.
        standings.OnDifference(_source, image.Slot, view);
        return false;
    }

    /// <summary>Every member keeps the batches that follow the image, because any of them may be asked for those.</summary>
    private void Remind(in LogView view)
    {
        foreach (var node in view.List.AllPrimaries)
        {
            if (node != output.Self && view.IsUnsuspected(node)) output.Send(node, new LogMessage.Retain(member.State.Applied));
        }
        NextTick = view.Now + options.LongestPause / 4;
    }

    private void End()
    {
        _source = NodeId.None;
        _installing = null;
        NextTick = null;
        output.Effects.Add(new LogEffect.DropImage());
    }
}
