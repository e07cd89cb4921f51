using System.Runtime.InteropServices;
using KvStore.Transport.Loop;
using Microsoft.Win32.SafeHandles;

namespace KvStore.Benchmarks.Cost;

/// <summary>The counts of count-tool.c for one node at one moment. The constants describe the tool's shared file.</summary>
internal sealed class InstructionCounts
{
    /// <summary>The stage of the threads outside the event loop.</summary>
    public const string Background = "background";

    private const int HeaderWords = 2, MaxBlocks = 1 << 22, Columns = 16;

    private static readonly string[] Stages = [Background, .. Enum.GetNames<Stage>().Select(name => name.ToLowerInvariant())];

    private readonly long[] _addresses;
    private readonly long[][] _byStage;

    public InstructionCounts(RealNode node)
    {
        using var file = Open(node);
        var blocks = Read(1, 1)[0];
        _addresses = Read(HeaderWords, blocks);
        _byStage = [.. Enumerable.Range(1, Stages.Length).Select(column => Read(HeaderWords + column * MaxBlocks, blocks))];

        long[] Read(long first, long count)
        {
            var words = new long[count];
            RandomAccess.Read(file, MemoryMarshal.AsBytes(words.AsSpan()), first * sizeof(long));
            return words;
        }
    }

    /// <summary>Creates the shared file, which is sparse, and returns its path.</summary>
    public static string CreateFile(RealNode node)
    {
        using var file = Open(node);
        RandomAccess.SetLength(file, (HeaderWords + (1L + Columns) * MaxBlocks) * sizeof(long));
        return PathOf(node);
    }

    /// <summary>Tells the tool which method of a running node changes the stage.</summary>
    public static void FollowStages(RealNode node)
    {
        using var file = Open(node);
        RandomAccess.Write(file, BitConverter.GetBytes(new CodeMap(node).AddressOf("StageMeter.Switch")), 0);
    }

    /// <summary>Returns the instructions of each block that has run since the earlier counts.</summary>
    public IEnumerable<Profile.Entry> Since(InstructionCounts earlier, CodeMap code)
    {
        foreach (var (stage, now, before) in Stages.Zip(_byStage, earlier._byStage))
        {
            for (var block = 0; block < now.Length; block++)
            {
                var count = now[block] - (block < before.Length ? before[block] : 0);
                if (count > 0) yield return new Profile.Entry(stage, code.NameAt(_addresses[block]), count);
            }
        }
    }

    private static string PathOf(RealNode node) => Path.Combine(node.Folder, "counts");

    private static SafeFileHandle Open(RealNode node) =>
        File.OpenHandle(PathOf(node), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.ReadWrite);
}
