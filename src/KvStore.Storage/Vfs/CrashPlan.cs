namespace KvStore.Storage.Vfs;

/// <summary>
/// The treatment of unsynced data in a simulated power failure. Each piece of <see cref="PieceBytes"/> (the disk's atomic write
/// unit) written since its file's last sync survives with the given probability. So does each name created or removed since its
/// directory's last sync. The same seed gives the same result.
/// </summary>
internal sealed class CrashPlan(double survivingShare, int pieceBytes, int seed)
{
    private readonly Random _random = new(seed);

    public int PieceBytes { get; } = pieceBytes;

    internal bool Survives() => survivingShare >= 1 || (survivingShare > 0 && _random.NextDouble() < survivingShare);
}
