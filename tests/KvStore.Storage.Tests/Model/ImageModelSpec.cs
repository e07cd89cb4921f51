using KvStore.Storage.Compactions;
using KvStore.Storage.Format;
using KvStore.Storage.Images;
using KvStore.Storage.Tests.Images;

namespace KvStore.Storage.Tests.Model;

/// <summary>
/// Two <see cref="ModelRun"/>s replace each other's ranges, with random operations between all steps. Half of the stores have
/// boundaries, and half of the ranges end at them.
/// </summary>
public class ImageModelSpec
{
    private const int Rounds = 40;
    private static readonly byte[][] Cuts = [.. "a ab ac b bb bc c cc d dc e".Split(' ').Select(ImageStore.Bytes)];

    public static TheoryData<int> Groups => [.. Enumerable.Range(1, TestLength.Of(usual: 3, full: 99))];

    [Fact]
    public void Stores_that_exchange_images_do_what_sorted_dictionaries_do() => Check(group: 0);

    [Theory]
    [Trait("Run", "Release")]
    [MemberData(nameof(Groups))]
    public void Further_seeds_with_images_show_no_difference(int group) => Check(group);

    private static void Check(int group)
    {
        for (int seed = group * 10; seed < (group + 1) * 10; seed++)
        {
            try
            {
                Run(new Random(seed));
            }
            catch (Exception e)
            {
                throw new InvalidOperationException($"seed {seed}: {e.Message}", e);
            }
        }
    }

    private static void Run(Random random)
    {
        using ModelRun one = NewRun(random), other = NewRun(random);
        for (int round = 0; round < Rounds; round++)
        {
            if (random.Next(2) == 0)
                Move(random, one, other);
            else
                Move(random, other, one);
        }

        one.Run(100);
        other.Run(100);
    }

    private static ModelRun NewRun(Random random) =>
        new(random.Next(), random.Next(2) == 0 ? KeyBoundaries.None : new KeyBoundaries(Cuts));

    private static void Move(Random random, ModelRun source, ModelRun target)
    {
        source.Steps(random.Next(300));
        UserKeyRange range = AnyRange(random);
        List<KeyValuePair<byte[], byte[]>> expected = source.Expected(range);
        using RangeExport export = source.Store.Images.Export(range.Begin, range.End);
        if (!StaysOpen(source, random.Next(60)))
            return;
        export.Prepare(default);
        if (!StaysOpen(source, random.Next(60)))
            return;
        using RangeImport import = target.Store.Images.BeginImport(range.Begin, range.End);
        import.Append(ImageStore.ReadAll(export));
        import.Finish();
        if (StaysOpen(target, random.Next(60)))
            target.Commit(import, range, expected);
    }

    private static bool StaysOpen(ModelRun run, int operations)
    {
        LsmStore before = run.Store;
        run.Steps(operations);
        return run.Store == before;
    }

    private static UserKeyRange AnyRange(Random random)
    {
        int first = random.Next(Cuts.Length - 1);
        int last = Math.Min(Cuts.Length - 1, first + 1 + random.Next(3));
        return random.Next(2) == 0
            ? new UserKeyRange(Cuts[first], Cuts[last])
            : new UserKeyRange([.. Cuts[first], (byte)'a'], [.. Cuts[last], (byte)'b']);
    }
}
