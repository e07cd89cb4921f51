using System.Runtime.ExceptionServices;

namespace KvStore.Storage.Images;

/// <summary>
/// Receives the image of a key range, and replaces that range with it. Its methods block on the disk. Thread-safe: calls take
/// turns, so <see cref="Dispose"/> waits for a running <see cref="Commit"/>.
/// <para>Invariants:
/// 1. Nothing in the store changes before <see cref="Commit"/>. After a crash, the range has its old contents or the image.
/// 2. After a failure of <see cref="Append"/> or <see cref="Finish"/>, the files are gone, and later calls fail alike.</para>
/// <para>They are not asserted. <c>ImageCrashSpec</c> checks 1, and <c>ImageDamageSpec</c> 2.</para>
/// </summary>
internal sealed class RangeImport(
    ImageReceiver receiver, ImportedTables tables, ImageInstaller installer, Action<IDisposable> onDisposed) : IDisposable
{
    private readonly Lock _lock = new();
    private Stage _stage;
    private ExceptionDispatchInfo? _failure;
    private volatile byte[]? _attachment;

    private enum Stage
    {
        Receiving,
        Finished,
        Committed,
        Disposed,
    }

    /// <summary>What the source has passed to <see cref="RangeExport.Prepare"/>. Available after <see cref="Finish"/>.</summary>
    internal byte[] Attachment => _attachment ?? throw new InvalidOperationException("The image is not finished.");

    /// <summary>Takes the next bytes of the image, in pieces of any size.</summary>
    /// <exception cref="CorruptionException">The image was damaged at its source, or on its way.</exception>
    /// <exception cref="DiskFullException">The disk has no room for the image.</exception>
    internal void Append(ReadOnlySpan<byte> bytes)
    {
        lock (_lock)
        {
            Require(Stage.Receiving);
            try
            {
                receiver.Take(bytes);
            }
            catch (StorageException e)
            {
                Fail(e);
                throw;
            }
        }
    }

    /// <summary>Ends the image, whose files are then synced.</summary>
    /// <exception cref="CorruptionException">The image is incomplete.</exception>
    internal void Finish()
    {
        lock (_lock)
        {
            Require(Stage.Receiving);
            try
            {
                receiver.Finish();
            }
            catch (StorageException e)
            {
                Fail(e);
                throw;
            }

            _attachment = receiver.Attachment;
            _stage = Stage.Finished;
        }
    }

    /// <summary>
    /// Replaces the range with the image, atomically and durably. Nothing may be written to the range during the call. Earlier
    /// snapshots then throw a <see cref="RangeReplacedException"/> for the range.
    /// </summary>
    /// <exception cref="DiskFullException">Nothing has changed, and the call may be repeated.</exception>
    /// <exception cref="CorruptionException">A table of this store is damaged. Nothing has changed.</exception>
    /// <exception cref="StoreFailedException">The outcome is known only when the store is opened again.</exception>
    internal void Commit()
    {
        lock (_lock)
        {
            Require(Stage.Finished);
            installer.Replace(tables);
            _stage = Stage.Committed;
        }
    }

    /// <summary>Deletes the files, unless they were committed. Closing the store does this too.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _stage = Stage.Disposed;
            receiver.Dispose();
            tables.Delete();
        }

        onDisposed(this);
    }

    private void Require(Stage stage)
    {
        ObjectDisposedException.ThrowIf(_stage == Stage.Disposed, this);
        _failure?.Throw();
        if (_stage != stage)
            throw new InvalidOperationException($"The import is in the stage {_stage}, not {stage}. Nothing was changed.");
    }

    private void Fail(StorageException failure)
    {
        _failure = ExceptionDispatchInfo.Capture(failure);
        receiver.Dispose();
        tables.Delete();
    }
}
