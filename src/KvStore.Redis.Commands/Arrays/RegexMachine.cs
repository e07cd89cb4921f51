namespace KvStore.Redis.Commands.Arrays;

/// <summary>
/// A Thompson automaton over bytes. Unlike .NET's Regex, it charges each step to a budget, and so needs no clock to bound a
/// search. One owner; not thread-safe.
/// </summary>
internal sealed class RegexMachine(WorkBudget work)
{
    public const int Accept = 0;

    /// <summary>Stands for the characters before and after the text.</summary>
    public const char Outside = char.MaxValue;

    private readonly List<State> _states = [default];
    private Stack<int> _active = [], _following = [];
    private long[]? _visitedAt;
    private long _position;

    public int Start { get; set; }

    public int Consume(Func<char, bool> takes, int next) => Add(new State(next, Takes: takes));

    /// <summary>Adds a condition on the characters before and after a position.</summary>
    public int Require(Func<char, char, bool> holds, int next) => Add(new State(next, Holds: holds));

    public int Either(int one, int other) => Add(new State(one, other));

    public int Loop(Func<int, int> body, int next)
    {
        var fork = Add(default);
        _states[fork] = new State(body(fork), next);
        return fork;
    }

    public bool IsMatch(ReadOnlySpan<byte> text)
    {
        _visitedAt ??= new long[_states.Count];
        _active.Clear();
        _following.Clear();
        for (var i = 0; i <= text.Length; i++)
        {
            var before = i == 0 ? Outside : (char)text[i - 1];
            var after = i == text.Length ? Outside : (char)text[i];
            _position++;
            for (_active.Push(Start); _active.TryPop(out var index);)
            {
                work.Spend(1);
                if (index == Accept) return true;
                if (_visitedAt[index] == _position) continue;
                _visitedAt[index] = _position;
                var (next, other, takes, holds) = _states[index];
                if (takes?.Invoke(after) == true) _following.Push(next);
                else if (takes is null && holds?.Invoke(before, after) != false) _active.Push(next);
                if (other is { } second) _active.Push(second);
            }
            (_active, _following) = (_following, _active);
        }
        return false;
    }

    private int Add(State state)
    {
        work.OnMemberWritten(0);
        _states.Add(state);
        return _states.Count - 1;
    }

    private readonly record struct State(
        int Next, int? Other = null, Func<char, bool>? Takes = null, Func<char, char, bool>? Holds = null);
}
