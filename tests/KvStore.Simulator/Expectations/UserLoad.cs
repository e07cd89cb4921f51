namespace KvStore.Simulator.Expectations;

/// <summary>
/// Draws requests, sends them through ports, and records the calls for <see cref="UserChecker"/>. Most keys are rarely used, so
/// that a node that was away still lacks them when they are next written. A few are contended. Thread-safe.
/// </summary>
/// <param name="now">The clock that also times the faults.</param>
/// <param name="draw">Returns a random number below its argument.</param>
/// <param name="nodes">Returns the number of nodes.</param>
internal sealed class UserLoad(Func<TimeSpan> now, Func<int, int> draw, Func<int> nodes)
{
    private const int ContendedKeys = 2;

    /// <summary>Contended keys are retired, because each write with an unknown outcome excuses one loss for ever.</summary>
    private const int DrawsPerContendedKeys = 100;

    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    /// <summary>In whole seconds, as HTTP requires.</summary>
    private static readonly TimeSpan?[] Lifetimes = [null, null, null, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(3), Hour];

    private readonly Lock _gate = new();
    private readonly List<UserCall> _calls = [];
    private readonly Dictionary<Verb, int> _increments = new() { [Verb.Increment] = 0, [Verb.IncrementField] = 0 };
    private int _values;
    private int _contendedDraws;

    /// <summary>The number of keys that are not contended.</summary>
    public int Keys { get; init; } = 200;

    /// <summary>The number of keys in every second import. The others have three.</summary>
    public int LargeImportKeys { get; init; } = 8;

    /// <summary>Returns a key's <see cref="UserCall.Primaries"/>.</summary>
    public Func<string, IReadOnlyCollection<int>>? Locate { get; init; }

    public IReadOnlyList<UserCall> Calls
    {
        get
        {
            lock (_gate) return [.. _calls];
        }
    }

    /// <summary>Returns the name of a key that is not contended.</summary>
    public static string KeyOf(int number) => $"key{number}";

    /// <summary>
    /// Sends one random request, and returns its call. It usually reads a written key back, before another write can hide a
    /// fault.
    /// </summary>
    public async Task<UserCall> Step(IUserPort port, IUserPort reader)
    {
        var verb = port.Verbs[Draw(port.Verbs.Count)];
        var requests = DrawRequests(verb, port.HasExpiry);
        if (verb is Verb.SetIfUnchanged or Verb.SetWithContext or Verb.DeleteWithContext)
        {
            var basis = await Send(port, Draw(nodes()), new UserRequest(Verb.Get, requests[0].Key));
            if (basis.Reply.Values is not { Count: > 0 }) return basis;
            requests = [requests[0] with { Basis = basis }];
        }
        var call = await Send(port, Draw(nodes()), requests);
        var isReadBack = verb != Verb.Get && !requests[0].IsOnCounter && Draw(4) > 0;
        if (isReadBack) await Send(reader, Draw(nodes()), new UserRequest(Verb.Get, requests[0].Key));
        return call;
    }

    /// <summary>Sends requests together, and returns the call of the first.</summary>
    public async Task<UserCall> Send(IUserPort port, int node, params UserRequest[] requests)
    {
        var primaries = Array.ConvertAll(requests, request => Locate?.Invoke(request.Key));
        var began = now();
        var reply = await port.Send(node, requests);
        var ended = now();
        UserCall[] calls =
        [
            .. requests.Select((request, i) => new UserCall(request, reply, began, ended)
            {
                Port = port.Name,
                Node = port.ChoosesNode ? null : node,
                Primaries = Locate is null ? null : [.. primaries[i]!.Union(Locate(request.Key))],
            }),
        ];
        lock (_gate) _calls.AddRange(calls);
        return calls[0];
    }

    /// <summary>Returns a read for each key that has been used.</summary>
    public IReadOnlyList<UserRequest> FinalReads() =>
        [.. Calls.Select(call => new UserRequest(ReadFor(call.Request.Verb), call.Request.Key)).Distinct()];

    private static Verb ReadFor(Verb verb) => verb switch
    {
        Verb.Increment or Verb.GetCounter => Verb.GetCounter,
        Verb.IncrementField or Verb.GetField => Verb.GetField,
        _ => Verb.Get,
    };

    private int Draw(int below)
    {
        lock (_gate) return draw(below);
    }

    private UserRequest[] DrawRequests(Verb verb, bool hasExpiry)
    {
        lock (_gate)
        {
            return verb switch
            {
                Verb.Increment or Verb.IncrementField => [NextIncrement(verb)],
                Verb.GetCounter => [new UserRequest(verb, CounterOf(Verb.Increment))],
                Verb.GetField => [new UserRequest(verb, CounterOf(Verb.IncrementField))],
                Verb.Get or Verb.Delete or Verb.GetAndDelete or Verb.DeleteWithContext => [new UserRequest(verb, DrawKey())],
                Verb.SetMany => [.. DrawKeys(3).Select(key => NewValue(verb, key, life: null))],
                Verb.Import => DrawImport(),
                _ => [NewValue(verb, DrawKey(), hasExpiry ? Lifetimes[draw(Lifetimes.Length)] : null)],
            };
        }
    }

    /// <summary>Lifetimes are long, because an import skips a value that has expired while it was starting.</summary>
    private UserRequest[] DrawImport()
    {
        var keys = DrawKeys(draw(2) == 0 ? 3 : LargeImportKeys);
        return [.. keys.Select(key => NewValue(Verb.Import, key, draw(2) == 0 ? null : Hour))];
    }

    private UserRequest NextIncrement(Verb verb)
    {
        var amount = CounterChecker.AmountOf(_increments[verb] % CounterChecker.MaxIncrements);
        var request = new UserRequest(verb, CounterOf(verb)) { Amount = amount };
        _increments[verb]++;
        return request;
    }

    private string CounterOf(Verb increment) =>
        $"{(increment == Verb.Increment ? "counter" : "hash")}{_increments[increment] / CounterChecker.MaxIncrements}";

    private UserRequest NewValue(Verb verb, string key, TimeSpan? life)
    {
        _values++;
        return new UserRequest(verb, key) { Value = $"v{_values}", TimeToLive = life };
    }

    private IEnumerable<string> DrawKeys(int count)
    {
        var first = draw(Keys);
        return Enumerable.Range(first, Math.Min(count, Keys)).Select(number => KeyOf(number % Keys));
    }

    private string DrawKey()
    {
        if (draw(3) > 0) return KeyOf(draw(Keys));
        _contendedDraws++;
        return $"contended{_contendedDraws / DrawsPerContendedKeys}-{draw(ContendedKeys)}";
    }
}
