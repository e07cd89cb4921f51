using System.Text;
using KvStore.Core.Identity;
using KvStore.Core.StrongCalls;
using KvStore.Simulator.Histories;

namespace KvStore.Simulator.Tests;

public sealed class RegisterCheckerSpec
{
    private static readonly BucketKey Key = new(RegisterClients.Bucket, Core.Identity.Key.Of("k"));

    [Fact]
    public void A_history_with_a_valid_linearization_passes() => Assert.Empty(RegisterChecker.Check(
        [
            Put(0, 10, "a", 1), Get(5, 7, null, 0), Set(11, 20, "b", 1, 2), Unknown(12, 14, "c"), Get(30, 31, "c", 3),
            Get(32, 33, "c", 3),
        ]));

    [Fact]
    public void A_read_of_an_older_version_after_a_newer_one_is_noticed() =>
        Assert.Single(RegisterChecker.Check([Put(0, 1, "a", 1), Get(2, 3, null, 0)]), Is("went back"));

    [Fact]
    public void Two_changes_that_produce_the_same_version_are_detected() =>
        Assert.Single(RegisterChecker.Check([Put(0, 5, "a", 1), Put(1, 6, "b", 1)]), Is("two changes made version 1"));

    [Fact]
    public void A_value_that_was_never_written_is_detected() =>
        Assert.Single(RegisterChecker.Check([Get(0, 1, "ghost", 1)]), Is("nobody has written"));

    [Fact]
    public void A_value_whose_write_was_reported_as_not_done_is_detected() => Assert.Single(
        RegisterChecker.Check(
            [Call(0, 1, PutOf("a"), new StrongOutcome.NotDone(StrongFailure.NoMajority)), Get(2, 3, "a", 1)]),
        Is("reported as not done"));

    [Fact]
    public void A_compare_and_set_that_succeeds_on_an_unexpected_version_is_detected() =>
        Assert.Single(
            RegisterChecker.Check([Put(0, 1, "a", 1), Put(2, 3, "b", 2), Set(4, 5, "c", 1, 3)]), Is("not what was expected"));

    private static Predicate<string> Is(string violation) => found => found.Contains(violation, StringComparison.Ordinal);

    private static RegisterCall Put(int sent, int done, string data, ulong version) =>
        Call(sent, done, PutOf(data), DoneWith(data, version));

    private static RegisterCall Set(int sent, int done, string data, ulong expected, ulong version) => Call(
        sent, done, new StrongOperation.CompareAndSet(new StrongExpectation.HasVersion(expected), Bytes(data)),
        DoneWith(data, version));

    private static RegisterCall Unknown(int sent, int done, string data) =>
        Call(sent, done, PutOf(data), new StrongOutcome.Unknown(StrongFailure.NoMajority));

    private static RegisterCall Get(int sent, int done, string? data, ulong version) =>
        Call(sent, done, new StrongOperation.Get(), DoneWith(data, version));

    private static StrongOperation.Put PutOf(string data) => new(Bytes(data));

    private static StrongOutcome.Done DoneWith(string? data, ulong version)
    {
        ReadOnlyMemory<byte>? bytes = null;
        if (data is not null) bytes = Bytes(data);
        return new StrongOutcome.Done(new VersionedData(bytes, version), version);
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private static RegisterCall Call(int sent, int done, StrongOperation command, StrongOutcome outcome) =>
        new(1, Key, TimeSpan.FromSeconds(sent), TimeSpan.FromSeconds(done), command, outcome);
}
