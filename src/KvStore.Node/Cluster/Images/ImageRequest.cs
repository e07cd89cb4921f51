using Akka.Actor;
using KvStore.Core.Images;
using KvStore.Storage;
using KvStore.Storage.Images;
using KvStore.Wire;

namespace KvStore.Node.Images;

/// <summary>
/// Takes the answer to an <see cref="ExportImage"/>, and owns the export until it is disposed. Thread-safe.
/// <para>Invariant: only the first answer counts, and none after disposal, so a late capture pins no table.</para>
/// </summary>
/// <param name="range">The engine's keys to export.</param>
/// <param name="requester">Is told <see cref="Captured"/> or <see cref="Declined"/>.</param>
internal sealed class ImageRequest((byte[] Begin, byte[] End) range, IActorRef requester) : IDisposable
{
    private readonly Lock _gate = new();
    private RangeExport? _export;
    private bool _isAnswered;

    public void Decline(ImageFailure failure)
    {
        lock (_gate)
        {
            if (_isAnswered) return;
            _isAnswered = true;
        }
        requester.Tell(new Declined(failure), ActorRefs.NoSender);
    }

    /// <summary>Exports the range as reads see it now. It does no I/O.</summary>
    /// <param name="store">The node's engine.</param>
    /// <param name="attachment">Travels with the image. The caller must not change it afterwards.</param>
    public void Capture(LsmStore store, ReadOnlyMemory<byte> attachment)
    {
        RangeExport export;
        lock (_gate)
        {
            if (_isAnswered) return;
            export = store.Images.Export(range.Begin, range.End);
            _export = export;
            _isAnswered = true;
        }
        requester.Tell(new Captured(export, attachment), ActorRefs.NoSender);
    }

    public void Dispose()
    {
        // Releasing tables may delete files, for which a late answer must not wait.
        lock (_gate) _isAnswered = true;
        _export?.Dispose();
    }

    public sealed record Captured(RangeExport Export, ReadOnlyMemory<byte> Attachment) : ILocalMessage;

    public sealed record Declined(ImageFailure Failure) : ILocalMessage;
}
