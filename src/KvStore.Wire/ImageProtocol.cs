using KvStore.Core.Images;

namespace KvStore.Wire;

/// <summary>The transfer of images between nodes.</summary>
internal static class ImageProtocol
{
    /// <summary>A one-way message. It names no sender, because only the link that has carried it can vouch for one.</summary>
    public sealed record ImageEnvelope(ImageMessage Message) : IWireMessage;
}
