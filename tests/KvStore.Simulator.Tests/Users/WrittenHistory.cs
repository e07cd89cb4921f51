using KvStore.Simulator.Expectations;

namespace KvStore.Simulator.Tests.Users;

/// <summary>A history of one key on five nodes, of which 0, 1 and 2 are its primaries. A call takes half a second.</summary>
internal sealed class WrittenHistory
{
    public static readonly UserReply Unknown = UserReply.Unknown("timeout"), Refused = UserReply.Refused("busy");

    private readonly List<UserCall> _calls = [];

    public FaultLog Faults { get; } = new(nodes: 5);

    public bool IsLastWriterWins { get; init; }

    /// <summary>The node that receives the next calls.</summary>
    public int? Node { get; set; } = 0;

    public static TimeSpan Seconds(double count) => TimeSpan.FromSeconds(count);

    public UserCall Add(double at, UserRequest request, UserReply? reply = null)
    {
        _calls.Add(new UserCall(request, reply ?? UserReply.Acknowledged, Seconds(at), Seconds(at + 0.5))
        {
            Port = "test", Node = Node, Primaries = [0, 1, 2],
        });
        return _calls[^1];
    }

    public void Set(double at, string value, UserReply? reply = null, double? life = null, Verb verb = Verb.Set) =>
        Add(at, new UserRequest(verb, "k") { Value = value, TimeToLive = life is null ? null : Seconds(life.Value) }, reply);

    public void Delete(double at, UserReply? reply = null) => Add(at, new UserRequest(Verb.Delete, "k"), reply);

    public void WriteAfter(UserCall basis, double at, Verb verb, string? value = null) =>
        Add(at, new UserRequest(verb, "k") { Value = value, Basis = basis });

    /// <summary>A read by a Redis client.</summary>
    public void Get(double at, string? value) => Add(at, new UserRequest(Verb.Get, "k"), UserReply.Latest(value));

    public UserCall Siblings(double at, params string[] values) =>
        Add(at, new UserRequest(Verb.Get, "k"), UserReply.Siblings(values));

    public void Increment(double at, Verb verb, long amount, UserReply reply) =>
        Add(at, new UserRequest(verb, "k") { Amount = amount }, reply);

    public void Sum(double at, long sum) => Add(at, new UserRequest(Verb.GetCounter, "k"), UserReply.Latest($"{sum}"));

    /// <summary>Cuts nodes 2 and 3 off from 10 s to 20 s. They have reconnected at 22 s, and healing ends at 30 s.</summary>
    public void Split()
    {
        Faults.Split(Seconds(10), [2, 3]).Ended = Seconds(20);
        Faults.Reconnected(Seconds(22));
        Faults.Healed(Seconds(22), Seconds(30));
    }

    public IReadOnlyList<string> Check() => UserChecker.Check(_calls, Faults, IsLastWriterWins);

    public void IsAccepted() => Assert.Equal("", string.Join('\n', Check()));

    public void IsRejectedAs(string kind) => Assert.StartsWith($"{kind}: k ", Assert.Single(Check()), StringComparison.Ordinal);
}
