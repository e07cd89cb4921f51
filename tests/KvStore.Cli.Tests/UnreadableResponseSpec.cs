namespace KvStore.Cli;

/// <summary>A response that lacks a field is an error. The field is never taken for 0 or false.</summary>
[Collection(nameof(JsonOutputSpec))]
public sealed class UnreadableResponseSpec : IAsyncLifetime
{
    private FakeCluster _cluster = null!;

    public async Task InitializeAsync() => _cluster = await FakeCluster.Start();

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Theory]
    [InlineData("hints", "given_up", "GET /v1/hints")]
    [InlineData("ring", "changing", "GET /v1/ring")]
    [InlineData("stats", "events", "GET /v1/stats")]
    public async Task A_read_names_the_missing_field_and_prints_nothing(string line, string field, string request)
    {
        _cluster.OmittedField = field;

        var (code, output, errors) = await _cluster.Kv(line);

        Assert.Equal((ExitCode.Failed, ""), (code, output));
        Assert.Matches($"to {request} cannot be read .*'{field}'.* changed nothing. Use the kv of the node's release", errors);
    }

    [Theory]
    [InlineData("compact --this-node", "running")]
    [InlineData("journal purge order-1 --yes", "complete")]
    public async Task A_change_has_an_unknown_outcome_and_is_not_repeated(string line, string field)
    {
        _cluster.OmittedField = field;

        var (code, _, errors) = await _cluster.Kv(line);

        Assert.Equal(ExitCode.Unknown, code);
        Assert.Matches($"'{field}'.* has accepted the request", errors);
        Assert.Single(_cluster.Requests);
    }
}
