using System.IO.Compression;
using KvStore.Core.Objects;

namespace KvStore.Transfer.Loading;

/// <summary>Adds up data to be written, and compresses samples to estimate its size on disk. Not thread-safe.</summary>
internal sealed class DataVolume
{
    public const int SampleBytes = 32 << 10, SampleDistance = 1 << 20;

    private const int Quality = 4, WindowBits = 16;

    private readonly byte[] _sample = new byte[SampleBytes];
    private long _sampledBytes, _compressedBytes;

    public long Bytes { get; private set; }

    /// <summary>The fraction that remains. The compression is stronger than the engine's, to err on the low side.</summary>
    public double CompressedFraction => _sampledBytes == 0 ? 1 : (double)_compressedBytes / _sampledBytes;

    /// <summary>Returns the volume of data of which only samples were read.</summary>
    public static DataVolume Estimate(long bytes, IEnumerable<byte[]> samples)
    {
        var volume = new DataVolume { Bytes = bytes };
        var blocks = samples.SelectMany(sample => sample).Chunk(SampleBytes);
        foreach (var block in blocks.Where(one => one.Length == SampleBytes))
        {
            block.CopyTo(volume._sample, 0);
            volume.CompressSample();
        }
        return volume;
    }

    public void Add(ReadOnlySpan<byte> data)
    {
        while (!data.IsEmpty)
        {
            var offset = (int)(Bytes % SampleDistance);
            var isSampled = offset < SampleBytes;
            var length = Math.Min(data.Length, (isSampled ? SampleBytes : SampleDistance) - offset);
            if (isSampled) data[..length].CopyTo(_sample.AsSpan(offset));
            if (offset + length == SampleBytes) CompressSample();
            Bytes += length;
            data = data[length..];
        }
    }

    public void Add(IEnumerable<Member> members)
    {
        foreach (var member in members)
        {
            Add(member.Name.Span);
            Add(member.Value.Span);
        }
    }

    private void CompressSample()
    {
        var hasShrunk = BrotliEncoder.TryCompress(_sample, new byte[SampleBytes], out var written, Quality, WindowBits);
        _sampledBytes += SampleBytes;
        _compressedBytes += hasShrunk ? written : SampleBytes;
    }
}
