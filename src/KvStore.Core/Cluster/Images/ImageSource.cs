using KvStore.Core.Identity;

namespace KvStore.Core.Images;

/// <summary>
/// Admits the requests for a node's images in order, and tracks their exports. Owned by an actor; not thread-safe.
/// <para>Invariants: (1) at most <see cref="ImageOptions.MaxExports"/> exports exist, and at most
/// <see cref="ImageOptions.MaxPreparing"/> are being prepared; (2) an export whose receiver is silent is released; (3) only its
/// receiver reads an export.</para>
/// </summary>
/// <param name="options">The limits and delays.</param>
/// <param name="nextId">Returns an id that no export of this node has had.</param>
internal sealed class ImageSource(ImageOptions options, Func<ulong> nextId)
{
    private readonly List<Transfer> _queued = [];
    private readonly List<Transfer> _exports = [];

    /// <summary>Whether it needs no tick.</summary>
    public bool IsIdle => _queued.Count == 0 && _exports.Count == 0;

    public void OnOpen(NodeId from, ImageMessage.Open request, TimeSpan now, List<ExportEffect> effects)
    {
        if (Find(from, request.Fetch) is { } known)
        {
            known.HeardAt = now;
            Answer(known, effects);
            return;
        }
        if (_queued.Count >= options.MaxQueued)
        {
            Refuse(from, request.Fetch, ImageFailure.NotReady, effects);
            return;
        }
        _queued.Add(new Transfer(nextId(), from, request) { HeardAt = now });
        Admit(effects);
    }

    public void OnRead(NodeId from, ImageMessage.Read read, TimeSpan now, List<ExportEffect> effects)
    {
        var transfer = Find(from, read.Fetch);

        // This node has restarted, or the export has expired. The receiver need not wait for its timeout.
        if (transfer is not { Length: { } length } || transfer.Export != read.Export)
        {
            Refuse(from, read.Fetch, ImageFailure.NotReady, effects);
            return;
        }
        transfer.HeardAt = now;
        var isWithinImage = read.Offset <= length - read.Length;
        if (isWithinImage) effects.Add(new ExportEffect.Serve(read));
    }

    public void OnClose(NodeId from, ImageMessage.Close close, List<ExportEffect> effects)
    {
        if (Find(from, close.Fetch) is { } transfer) End(transfer, close.IsDamaged, effects);
    }

    public void OnPrepared(ulong export, long length, List<ExportEffect> effects)
    {
        if (Running(export) is not { } transfer) return;
        transfer.Length = length;
        Answer(transfer, effects);
        Admit(effects);
    }

    /// <summary>An image was declined, or could not be prepared or read.</summary>
    public void OnFailed(ulong export, ImageFailure failure, List<ExportEffect> effects)
    {
        if (Running(export) is not { } transfer) return;
        Refuse(transfer.Receiver, transfer.Request.Fetch, failure, effects);
        End(transfer, isDamaged: false, effects);
    }

    /// <summary>An export holds nothing any more, whether or not it was told to end.</summary>
    public void OnReleased(ulong export, List<ExportEffect> effects)
    {
        if (Running(export) is { } lost) Refuse(lost.Receiver, lost.Request.Fetch, ImageFailure.NotReady, effects);
        _exports.RemoveAll(transfer => transfer.Export == export);
        Admit(effects);
    }

    /// <summary>Call it once in each <see cref="ImageOptions.ResendAfter"/>.</summary>
    public void OnTick(TimeSpan now, List<ExportEffect> effects)
    {
        foreach (var transfer in _queued.Concat(_exports).Where(transfer => !transfer.IsEnding).ToArray())
        {
            var silence = now - transfer.HeardAt;
            if (silence >= options.Timeout) End(transfer, isDamaged: false, effects);

            // A node that has restarted, or whose last message was lost, answers with a close. That frees the place at once.
            else if (silence >= 2 * options.ResendAfter) Answer(transfer, effects);
        }
    }

    private static void Answer(Transfer transfer, List<ExportEffect> effects)
    {
        ImageMessage answer = transfer.Length is { } length
            ? new ImageMessage.Offer(transfer.Request.Fetch, transfer.Export, length)
            : new ImageMessage.Waiting(transfer.Request.Fetch);
        effects.Add(new ExportEffect.Send(transfer.Receiver, answer));
    }

    private static void Refuse(NodeId receiver, ulong fetch, ImageFailure failure, List<ExportEffect> effects) =>
        effects.Add(new ExportEffect.Send(receiver, new ImageMessage.Refused(fetch, failure)));

    private void Admit(List<ExportEffect> effects)
    {
        while (_queued is [var next, ..] && HasRoom())
        {
            _queued.RemoveAt(0);
            _exports.Add(next);
            effects.Add(new ExportEffect.Prepare(next.Export, next.Receiver, next.Request));
        }
    }

    /// <summary>An export that is ending still counts, because it keeps its thread and its tables until it is released.</summary>
    private bool HasRoom() =>
        _exports.Count < options.MaxExports && _exports.Count(transfer => transfer.Length is null) < options.MaxPreparing;

    private void End(Transfer transfer, bool isDamaged, List<ExportEffect> effects)
    {
        var wasQueued = _queued.Remove(transfer);
        if (wasQueued) return;
        transfer.IsEnding = true;
        effects.Add(new ExportEffect.Release(transfer.Export, Verifies: isDamaged && transfer.Length is not null));
    }

    private Transfer? Find(NodeId receiver, ulong fetch)
    {
        return _exports.Find(Matches) ?? _queued.Find(Matches);

        bool Matches(Transfer transfer) => transfer.Receiver == receiver && transfer.Request.Fetch == fetch && !transfer.IsEnding;
    }

    private Transfer? Running(ulong export) => _exports.Find(transfer => transfer.Export == export && !transfer.IsEnding);

    private sealed class Transfer(ulong export, NodeId receiver, ImageMessage.Open request)
    {
        public ulong Export => export;

        public NodeId Receiver => receiver;

        public ImageMessage.Open Request => request;

        public TimeSpan HeardAt { get; set; }

        /// <summary>Null until the image is prepared.</summary>
        public long? Length { get; set; }

        public bool IsEnding { get; set; }
    }
}

/// <summary>What an <see cref="ImageSource"/> asks its actor to do, in order.</summary>
internal abstract record ExportEffect
{
    private ExportEffect()
    {
    }

    public sealed record Send(NodeId To, ImageMessage Message) : ExportEffect;

    /// <summary>
    /// Captures and prepares an image, and then calls <see cref="ImageSource.OnPrepared"/> or <see cref="ImageSource.OnFailed"/>.
    /// </summary>
    public sealed record Prepare(ulong Export, NodeId Receiver, ImageMessage.Open Request) : ExportEffect;

    /// <summary>Sends a range of a prepared image to its receiver.</summary>
    public sealed record Serve(ImageMessage.Read Read) : ExportEffect;

    /// <summary>Releases an export's tables, and then calls <see cref="ImageSource.OnReleased"/>.</summary>
    /// <param name="Export">The export.</param>
    /// <param name="Verifies">Whether to check the tables for damage first.</param>
    public sealed record Release(ulong Export, bool Verifies) : ExportEffect;
}
