using KvStore.Ports.Keys;
using KvStore.Redis.Commands;

namespace KvStore.Redis.Server.Tracking;

/// <summary>The subcommands of CLIENT that control tracking. They run alone on their connection.</summary>
internal sealed class TrackingCommands(TrackingTable table, KeySpaces spaces, RespConnections connections)
{
    /// <summary>Replies once the connection's prefixes are in force.</summary>
    public async ValueTask<RespReply> Tracking(RespRequest request)
    {
        try
        {
            var options = TrackingOptions.Parse(
                new Arguments(new Invocation(request.Name, [.. request.Arguments.Skip(2)])),
                id => connections.Find(id) is { } target && request.Session.Login.Oversees(target.Login));
            switch (RespArguments.Keyword(request.Arguments[1]))
            {
                case "ON":
                    Enable(request, options.After(request.Session.Tracking?.Options));
                    await spaces.Gateway.Announcements.Confirm();
                    return RespReply.Ok;
                case "OFF":
                    Disable(request.Session);
                    return RespReply.Ok;
                default: return RespArguments.Syntax;
            }
        }
        catch (RefusedException refused)
        {
            return Replies.Of(refused.Error);
        }
    }

    public static RespReply Caching(RespSession session, string choice)
    {
        if (session.Tracking is not { } client)
            return new RespReply.Error(
                "ERR", "CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode enabled");
        if (choice is not ("YES" or "NO")) return RespArguments.Syntax;
        if (choice == "YES" ? !client.Options.OptsIn : !client.Options.OptsOut)
            return new RespReply.Error(
                "ERR",
                $"CLIENT CACHING {choice} is only valid when tracking is enabled in "
                + $"{(choice == "YES" ? "OPTIN" : "OPTOUT")} mode.");
        client.HasCaching = true;
        return RespReply.Ok;
    }

    public static RespReply Redirection(RespSession session) => RespArguments.Integer(session.Tracking?.Options.Redirect ?? -1);

    public static RespReply Describe(RespSession session)
    {
        var client = session.Tracking;
        var options = session.Tracking?.Options ?? new TrackingOptions();
        (string Name, bool IsSet)[] flags =
        [
            (client is null ? "off" : "on", true), ("bcast", options.Broadcasts),
            ("optin", options.OptsIn), ("caching-yes", options.OptsIn && client!.HasCaching),
            ("optout", options.OptsOut), ("caching-no", options.OptsOut && client!.HasCaching),
            ("noloop", options.NoLoop), ("broken_redirect", client is { IsRedirectBroken: true }),
        ];
        var names = new RespReply.Array([.. flags.Where(flag => flag.IsSet).Select(flag => RespReply.OfText(flag.Name))]);
        var prefixes = options.Prefixes.Order(Comparer<ReadOnlyMemory<byte>>.Create((a, b) => a.Span.SequenceCompareTo(b.Span)));
        return new RespReply.Map(
        [
            new(RespReply.OfText("flags"), new RespReply.Marked(ReplyMark.Members, names)),
            new(RespReply.OfText("redirect"), Redirection(session)),
            new(RespReply.OfText("prefixes"), new RespReply.Array([.. prefixes.Select(prefix => new RespReply.Bulk(prefix))])),
        ]);
    }

    private void Enable(RespRequest request, TrackingOptions options)
    {
        var session = request.Session;
        var client = session.Tracking ?? new TrackingClient(session, request.Cancelled);
        table.Enable(client, options);
        session.Tracking = client;
        var before = session.Rights;
        client.SamePatterns ??= session.Login.Require(now => now.Buckets.Equals(before.Buckets) && now.Keys.Equals(before.Keys)
            && now.ReadKeys.Equals(before.ReadKeys) && now.Next == before.Next);
        if (session.HasTrackingCleanup) return;
        session.HasTrackingCleanup = true;
        session.AddCleanup(() =>
        {
            session.HasTrackingCleanup = false;
            Disable(session);
        });
    }

    private void Disable(RespSession session)
    {
        if (session.Tracking is { } client) table.Disable(client);
        session.Tracking?.SamePatterns?.Dispose();
        session.Tracking = null;
    }
}
