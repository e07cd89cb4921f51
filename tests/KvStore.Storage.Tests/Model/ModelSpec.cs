namespace KvStore.Storage.Tests.Model;

public class ModelSpec
{
    private const int Operations = 10_000;

    /// <summary>Seeds come in groups, so that they spread over the test runner's threads.</summary>
    public static TheoryData<int> Groups => [.. Enumerable.Range(1, TestLength.Of(usual: 3, full: 199))];

    [Fact]
    public void A_store_does_what_a_sorted_dictionary_does() => Check(group: 0);

    [Theory]
    [Trait("Run", "Release")]
    [MemberData(nameof(Groups))]
    public void Further_seeds_show_no_difference(int group) => Check(group);

    private static void Check(int group)
    {
        for (int seed = group * 10; seed < (group + 1) * 10; seed++)
        {
            try
            {
                using var run = new ModelRun(seed);
                run.Run(Operations);
            }
            catch (Exception e)
            {
                throw new InvalidOperationException($"seed {seed}: {e.Message}", e);
            }
        }
    }
}
