using System.Text;
using KvStore.Redis.Commands;

namespace KvStore.Redis.Server.Tracking;

/// <summary>The options of CLIENT TRACKING. Immutable.</summary>
internal sealed record TrackingOptions
{
    /// <summary>The connection that receives the invalidations; 0 for the tracking one.</summary>
    public long Redirect { get; private init; }

    public bool Broadcasts { get; private init; }

    public bool OptsIn { get; private init; }

    public bool OptsOut { get; private init; }

    /// <summary>Whether the connection's own writes cause no invalidation.</summary>
    public bool NoLoop { get; private init; }

    public IReadOnlyList<ReadOnlyMemory<byte>> Prefixes { get; private init; } = [];

    /// <summary>Parses the arguments after ON or OFF, with the errors of Redis.</summary>
    /// <exception cref="RefusedException">They are invalid.</exception>
    public static TrackingOptions Parse(Arguments arguments, Func<long, bool> isConnected)
    {
        var options = new TrackingOptions();
        var prefixes = new List<ReadOnlyMemory<byte>>();
        for (var i = 0; i < arguments.Count; i++)
        {
            switch (arguments.Option(i))
            {
                case "REDIRECT" when i + 1 < arguments.Count:
                    if (options.Redirect != 0) throw new RefusedException("A client can only redirect to a single other client");
                    options = options with { Redirect = arguments.Integer(++i) };
                    if (!isConnected(options.Redirect))
                        throw new RefusedException("The client ID you want redirect to does not exist");
                    break;
                case "PREFIX": prefixes.Add(arguments[++i].ToArray()); break;
                case "BCAST": options = options with { Broadcasts = true }; break;
                case "OPTIN": options = options with { OptsIn = true }; break;
                case "OPTOUT": options = options with { OptsOut = true }; break;
                case "NOLOOP": options = options with { NoLoop = true }; break;
                default: throw RefusedException.Syntax();
            }
        }
        return options with { Prefixes = prefixes };
    }

    /// <summary>Returns the options in force after these are applied to the present ones, which keep their prefixes.</summary>
    /// <exception cref="RefusedException">They contradict each other or the present ones.</exception>
    public TrackingOptions After(TrackingOptions? present)
    {
        const string Switch = "before disabling tracking for this client, and then re-enabling it with a different mode.";
        if (!Broadcasts && Prefixes.Count > 0) throw new RefusedException("PREFIX option requires BCAST mode to be enabled");
        if (present is not null && present.Broadcasts != Broadcasts)
            throw new RefusedException($"You can't switch BCAST mode on/off {Switch}");
        if (Broadcasts && (OptsIn || OptsOut)) throw new RefusedException("OPTIN and OPTOUT are not compatible with BCAST");
        if (OptsIn && OptsOut) throw new RefusedException("You can't specify both OPTIN mode and OPTOUT mode");
        if (present is not null && ((OptsIn && present.OptsOut) || (OptsOut && present.OptsIn)))
            throw new RefusedException($"You can't switch OPTIN/OPTOUT mode {Switch}");
        var earlier = present?.Prefixes ?? [];
        if (Prefixes.Count + earlier.Count > TrackingTable.MaxPrefixes
            || Prefixes.Any(prefix => prefix.Length > Core.Identity.Key.MaxLength))
            throw TrackingTable.TooManyPrefixes();
        for (var i = 0; i < Prefixes.Count; i++)
        {
            CheckOverlap(Prefixes[i], earlier, "an existing");
            CheckOverlap(Prefixes[i], Prefixes.Skip(i + 1), "another provided");
        }
        IEnumerable<ReadOnlyMemory<byte>> added = Broadcasts && Prefixes.Count == 0 ? [ReadOnlyMemory<byte>.Empty] : Prefixes;
        return this with { Prefixes = [.. earlier.Union(added, BytesComparer.Instance)] };
    }

    private static void CheckOverlap(ReadOnlyMemory<byte> prefix, IEnumerable<ReadOnlyMemory<byte>> others, string which)
    {
        foreach (var other in others)
        {
            if (prefix.Span.StartsWith(other.Span) || other.Span.StartsWith(prefix.Span))
                throw new RefusedException(
                    $"Prefix '{Encoding.Latin1.GetString(prefix.Span)}' overlaps with {which} prefix "
                    + $"'{Encoding.Latin1.GetString(other.Span)}'. Prefixes for a single client must not overlap.");
        }
    }
}
