using KvStore.Core.Identity;
using KvStore.Ports.Keys;
using KvStore.Ports.Transactions;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Accounts;

namespace KvStore.Redis.Server.Commands;

/// <summary>
/// Runs Redis commands on their keys: finds the bucket, validates keys and sizes, and converts problems to RESP errors.
/// </summary>
internal sealed class KeyAccess(KeySpaces spaces)
{
    public KeySpaces Spaces => spaces;

    /// <summary>Returns the commands of <see cref="CommandTable"/> that clients can send.</summary>
    public IEnumerable<RespCommandInfo> All() =>
        from definition in CommandTable.All
        where !definition.Has(CommandFlags.Internal)
        let command = new RespCommandInfo(definition, Run) { Resolve = AsSent }
        from offered in command.Name == RestoreCommands.Restore ? RestoreCommands.All(command, this)
            : definition.Keys == KeyPositions.One ? [command with { TryStart = StarterOf(definition), MayShareRequest = IsUse }]
            : [command]
        select offered;

    /// <summary>Returns the command unchanged, for forwarding to the leader.</summary>
    public static ValueTask<Outcome<Invocation>> AsSent(RespRequest request) =>
        new(new Invocation(request.Name, request.Arguments));

    /// <summary>Runs the command as it was sent.</summary>
    public ValueTask<RespResult> Run(RespRequest request) => Run(request, new Invocation(request.Name, request.Arguments));

    /// <summary>Runs a command of <see cref="CommandTable"/> in the request's bucket, with the connection's rights.</summary>
    public async ValueTask<RespResult> Run(RespRequest request, Invocation sent)
    {
        if (CommandRights.Restrict(request.Session.Rights, sent) is not { } invocation) return Replies.Of(CommandRights.TooLarge);
        if (!CommandTable.TryParse(invocation, out var command, out var wrong)) return Replies.Of(wrong);
        var run = command is ScatterCommand scatter ? await ScatterGather.Run(this, request, scatter, invocation)
            : command is not KeyCommand one ? await RunTogether(request, command, invocation)
            : Find(request, invocation.Arguments[0]).TryGet(out var target, out var unknown)
                ? await target.Space.Run(target.Key, one, invocation, request.Cancelled)
                : unknown;
        return Replies.Of(run);
    }

    /// <summary>Starts a SET without options as a plain write. Returns false for any other command.</summary>
    private static bool TryStartSet(
        IKeySpace space, BucketKey key, Invocation invocation, IKeyCaller caller, CancellationToken cancelled)
    {
        if (invocation is not { Name: "SET", Arguments: [_, var value] } || space is not EventualKeys eventual) return false;
        return eventual.TryStartSet(key, value, caller, cancelled);
    }

    /// <summary>The result starts a valid command on one key. For any other, it does nothing and returns false.</summary>
    private Func<RespRequest, IKeyCaller, bool> StarterOf(CommandTableEntry definition) => (request, caller) =>
    {
        var arguments = request.Arguments;
        if (!SpaceOf(request).TryGet(out var space, out _) || !Key.TryCreate(arguments[0], out var name, out _))
            return false;
        var key = new BucketKey(request.Bucket, name);
        var invocation = new Invocation(request.Name, arguments);
        var isStarted = TryStartSet(space, key, invocation, caller, request.Cancelled);
        if (isStarted) return true;
        if (!CommandTable.TryParseAs(definition, invocation, out var command, out _) || command is not KeyCommand one)
            return false;
        space.Start(key, one, invocation, caller, request.Cancelled);
        return true;
    };

    public async Task<Outcome<Reply>> RunTogether(RespRequest request, ParsedCommand command, Invocation invocation) =>
        spaces.Bucket(request.Bucket).TryGet(out var bucket, out var problem)
            ? await spaces.Together.Run(bucket, command, invocation, OriginOf(request), request.Cancelled)
            : problem;

    public Outcome<(IKeySpace Space, BucketKey Key)> Find(RespRequest request, ReadOnlyMemory<byte> name)
    {
        if (!SpaceOf(request).TryGet(out var space, out var problem)) return problem;
        return RespArguments.Key(request.Bucket, name).TryGet(out var key, out problem) ? (space, key) : problem;
    }

    public RespReply.Error? TooLarge(long bytes) => RespArguments.TooLarge(bytes, spaces.Gateway.MaxValueBytes);

    /// <summary>A shared request counts as a use of its key, which CLIENT NO-TOUCH forbids.</summary>
    private static bool IsUse(RespRequest request) => !request.Session.NoTouch;

    private static CommandOrigin? OriginOf(RespRequest request)
    {
        if (!request.Session.NoTouch) return request.Origin;
        var touches = request.Transaction?.Commands.Exists(static step => step.Info.Name == "TOUCH") ?? request.Name == "TOUCH";
        var origin = request.Origin ?? new CommandOrigin();
        origin.IsInspection = !touches;
        return origin;
    }

    private Outcome<IKeySpace> SpaceOf(RespRequest request)
    {
        var found = spaces.Of(request.Bucket);
        if (!request.Session.NoTouch || !found.TryGet(out var space, out _)) return found;
        return space is EventualKeys eventual ? new Outcome<IKeySpace>(eventual.WithoutUses) : found;
    }
}
