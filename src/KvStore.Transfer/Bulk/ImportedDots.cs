using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Transfer.Bulk;

/// <summary>Hands out the dots of an import in ranges, so that neighboring keys have similar ones. Thread-safe.</summary>
/// <param name="writer">An incarnation of no node.</param>
internal sealed class ImportedDots(Incarnation writer)
{
    public const int RangeLength = 4096;

    private ulong _reserved;

    public Incarnation Writer => writer;

    /// <summary>Covers every range so far.</summary>
    public VersionVector Reserved => _reserved == 0 ? VersionVector.Empty : VersionVector.Of(new Dot(writer, _reserved));

    /// <summary>Returns the counter before a new range.</summary>
    public ulong Reserve() => Interlocked.Add(ref _reserved, RangeLength) - RangeLength;
}
