using KvStore.Core.Objects;

namespace KvStore.Redis.Commands.Objects;

/// <summary>ZADD, and ZINCRBY, which is ZADD with INCR.</summary>
internal static class SortedAdd
{
    [Flags]
    private enum Options
    {
        None = 0,
        IfNew = 1,
        IfThere = 2,
        IfGreater = 4,
        IfLess = 8,
        CountsChanged = 16,
        Adds = 32,
    }

    public static OnObject Parse(Arguments arguments, bool adds)
    {
        var options = adds ? Options.Adds : Options.None;
        var first = 1;
        for (; first < arguments.Count; first++)
        {
            var option = OptionOf(arguments.Option(first));
            if (option == Options.None) break;
            options |= option;
        }
        if (first == arguments.Count || (arguments.Count - first) % 2 != 0) throw RefusedException.Syntax();
        if (options.HasFlag(Options.IfNew | Options.IfThere))
            throw new RefusedException("XX and NX options at the same time are not compatible");
        if (int.PopCount((int)(options & (Options.IfNew | Options.IfGreater | Options.IfLess))) > 1)
            throw new RefusedException("GT, LT, and/or NX options at the same time are not compatible");
        var given = new (double, ReadOnlyMemory<byte>)[(arguments.Count - first) / 2];
        if (options.HasFlag(Options.Adds) && given.Length > 1)
            throw new RefusedException("INCR option supports a single increment-element pair");
        for (var i = 0; i < given.Length; i++) given[i] = (arguments.Fraction(first + 2 * i), arguments[first + 2 * i + 1]);
        return set => Run(set, options, given);
    }

    /// <summary>Returns whether the options, which follow the key, make a member's new score depend on its current one.</summary>
    public static bool DependsOnScores(Arguments arguments) => arguments.From(1)
        .Select(argument => OptionOf(ArgumentParser.Option(argument)))
        .TakeWhile(option => option != Options.None)
        .Any(option => option != Options.CountsChanged);

    private static Reply Run(ObjectDraft set, Options options, (double Score, ReadOnlyMemory<byte> Name)[] given)
    {
        var count = set.Count;
        var changed = 0;
        var last = default(double?);
        var same = new List<ReadOnlyMemory<byte>>();
        foreach (var (number, name) in given)
        {
            var before = set.Find(name)?.Score;
            if (options.HasFlag(before is null ? Options.IfThere : Options.IfNew)) continue;
            var score = options.HasFlag(Options.Adds) ? before + number ?? number : number;
            if (double.IsNaN(score)) throw new RefusedException("resulting score is not a number (NaN)");
            if ((options.HasFlag(Options.IfGreater) && score <= before) || (options.HasFlag(Options.IfLess) && score >= before))
                continue;
            last = score;
            if (score == before)
            {
                same.Add(name);
                continue;
            }
            set.Put(name, Stored(score));
            changed++;
        }
        // Rewritten members survive a removal across a network partition. If nothing changed, a write would trigger WATCH, so
        // only a leader whose copy may be stale makes it.
        var rewrites = changed > 0 || set.At.IsCutOff;
        for (var i = 0; rewrites && i < same.Count; i++) set.Put(same[i], set.Find(same[i])!.Value.Value);
        return !options.HasFlag(Options.Adds)
            ? MemberReplies.Of(options.HasFlag(Options.CountsChanged) ? changed : set.Count - count)
            : last is { } sum ? MemberReplies.Fraction(sum)
            : Reply.None;
    }

    /// <summary>A zero loses its sign, as in Redis's small sorted sets.</summary>
    public static byte[] Stored(double score) => Score.Write(score == 0 ? 0 : score);

    private static Options OptionOf(string keyword) => keyword switch
    {
        "NX" => Options.IfNew,
        "XX" => Options.IfThere,
        "GT" => Options.IfGreater,
        "LT" => Options.IfLess,
        "CH" => Options.CountsChanged,
        "INCR" => Options.Adds,
        _ => Options.None,
    };
}
