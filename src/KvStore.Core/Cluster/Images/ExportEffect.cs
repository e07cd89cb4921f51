using KvStore.Core.Identity;

namespace KvStore.Core.Images;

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
