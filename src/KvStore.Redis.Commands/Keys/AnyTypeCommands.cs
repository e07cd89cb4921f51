using System.Text;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Redis.Commands.Dumps;
using KvStore.Redis.Commands.Objects;
using KvStore.Redis.Commands.Streams;
using static KvStore.Redis.Commands.CommandFlags;

namespace KvStore.Redis.Commands.Keys;

/// <summary>Commands that inspect the content of a key of any type.</summary>
internal static class AnyTypeCommands
{
    private static readonly CommandGroup Generic = new("generic", type: null);

    private static readonly KeyPositions Second = new(2, 2, 1);

    public static readonly CommandTableEntry[] All =
    [
        Generic.OnObjects("SORT", -2, KeyPositions.One, Stores | Many | UsesColocatedKeys | Available,
            "Sorts a list, set or sorted set. [BY] [GET] [LIMIT] [DESC] [ALPHA] [STORE]",
            arguments => Sort.Parse(arguments, mayStore: true), Sort.KeysOf) with
        {
            MajorityOptions = new("STORE", arguments => Sort.KeysOf(arguments.All).Count > 1),
            UsesOnlyDeclaredKeys = Sort.HasNoWildcard,
        },
        Generic.OnObjects("SORT_RO", -2, KeyPositions.One, Reads | Many | UsesColocatedKeys, "Like SORT, without STORE.",
            arguments => Sort.Parse(arguments, mayStore: false)) with { UsesOnlyDeclaredKeys = Sort.HasNoWildcard },
        Generic.OnKey("DUMP", 2, Reads | Many | NeedsMembers, "Serializes the value in Redis's format, for RESTORE.",
            _ => (current, at) => Decision.Only(current.Exists ? new Reply.Bytes(Payload.Write(current, at)) : Reply.None))
            with { Tips = CommandTips.Varies },
        Generic.OnKey("RESTORE", -4, Stores | NeedsMajority,
            "Creates a key from a DUMP payload of KvStore or Redis. [REPLACE] [ABSTTL]",
            Restore),
        Generic.OnObjects("OBJECT", -2, Second, Reads,
            "ENCODING returns the encoding that Redis would use, and FREQ the recent uses. REFCOUNT is 1, and IDLETIME 0.",
            Describe) with
        {
            Subcommands =
            [
                new("ENCODING", 3, CommandTips.Varies), new("FREQ", 3, CommandTips.Varies), new("HELP", 2),
                new("IDLETIME", 3, CommandTips.Varies), new("REFCOUNT", 3, CommandTips.Varies),
            ],
        },
        Generic.OnObjects("MEMORY", -2, Second, Reads,
            "USAGE returns the size of one replica of a key and its value, in bytes.", Usage)
            with { Subcommands = [new("HELP", 2), new("USAGE", -3)] },
    ];

    private static OnKey Restore(Arguments arguments)
    {
        var replaces = false;
        var isAbsolute = false;
        var forEviction = "";
        for (var i = 3; i < arguments.Count; i++)
        {
            var keyword = arguments.Option(i);
            if (keyword == "REPLACE") replaces = true;
            else if (keyword == "ABSTTL") isAbsolute = true;
            else if (keyword is not ("IDLETIME" or "FREQ") || (forEviction != "" && forEviction != keyword))
                throw RefusedException.Syntax();
            else
            {
                i++;
                var number = arguments.Integer(i);
                if (keyword == "IDLETIME" && number < 0) throw new RefusedException(RestoreErrors.IdleTime);
                if (keyword == "FREQ" && number is < 0 or > byte.MaxValue) throw new RefusedException(RestoreErrors.Frequency);
                forEviction = keyword;
            }
        }
        return (current, at) =>
        {
            if (current.Exists && !replaces) return Decision.Only(RestoreErrors.KeyExists);
            var given = arguments.Integer(1);
            var time = given >= 0
                ? given
                : throw new RefusedException(RestoreErrors.Ttl);
            if (!isAbsolute && time > long.MaxValue - at.Now) return Decision.Only(RestoreErrors.ExpireTime);
            var made = Payload.Read(arguments[2], at) with { ExpiresAt = time == 0 || isAbsolute ? time : at.Now + time };
            var creation = Change.CopyOf(made) with { IsPermanent = false };
            return new Decision(made.IsPast(at.ExpiryTime) ? Change.DeletionOf(current) : creation, Reply.Ok);
        };
    }

    private static OnObjects Usage(Arguments arguments)
    {
        if (arguments.Option(0) == "HELP" && arguments.Count == 1) return _ => StreamReplies.Help("MEMORY USAGE key");
        if (arguments.Option(0) != "USAGE")
            throw new RefusedException(
                $"unknown subcommand '{StreamArguments.Quote(arguments[0])}'. Try MEMORY HELP. "
                + "Only USAGE is offered; kv stats shows the node's resource usage.");
        if (arguments.Count == 1) throw new RefusedException(CommandErrors.WrongNumber("MEMORY|USAGE"));
        if (arguments.Count is not (2 or 4)) throw RefusedException.Syntax();
        return drafts =>
            drafts.Find(arguments[1]) is { Exists: true } current
                ? MemberReplies.Of(arguments[1].Length + (current.Members?.Bytes ?? current.Bytes.Length)) : Reply.None;
    }

    private static OnObjects Describe(Arguments arguments)
    {
        var keyword = arguments.Option(0);
        if (keyword is not ("ENCODING" or "REFCOUNT" or "IDLETIME" or "FREQ" or "HELP"))
            throw new RefusedException(
                $"unknown subcommand '{Encoding.UTF8.GetString(arguments[0].Span[..Math.Min(keyword.Length, 128)])}'. "
                + "Try OBJECT HELP.");
        if (arguments.Count != (keyword == "HELP" ? 1 : 2))
            throw new RefusedException(CommandErrors.WrongNumber($"OBJECT|{keyword}"));
        return drafts => keyword switch
        {
            "HELP" => new Reply.List([new Reply.Status("OBJECT ENCODING|REFCOUNT|IDLETIME key")]),
            _ when !drafts.Find(arguments[1]).Exists => Reply.None,
            "ENCODING" => new Reply.Bytes(Encoding.ASCII.GetBytes(EncodingOf(drafts, arguments[1]))),
            "FREQ" when drafts.At.Frequencies is { } uses => new Reply.Integer(uses.CountOf(Key.Create(arguments[1]))),
            "FREQ" => new Reply.Error("ERR", "An LFU maxmemory policy is not selected, access frequency not tracked."),
            _ => MemberReplies.Of(keyword == "REFCOUNT"),
        };
    }

    /// <summary>What Redis 8 with its default settings would choose for a new key with this content.</summary>
    private static string EncodingOf(ObjectDrafts drafts, ReadOnlyMemory<byte> key)
    {
        var current = drafts.Find(key);
        return current.Type switch
        {
            ObjectType.Stream => "stream",
            ObjectType.Array => "sliced-array",
            ObjectType.Hash => !AreFew(512, IsShort) ? "hashtable" : current.Members!.Expiring > 0 ? "listpackex" : "listpack",
            ObjectType.List => FitsOneListNode() ? "listpack" : "quicklist",
            ObjectType.Set when AreFew(512, member => ArgumentParser.TryInteger(member.Name, out _)) => "intset",
            ObjectType.Set => AreFew(128, IsShort) ? "listpack" : "hashtable",
            ObjectType.SortedSet => AreFew(128, IsShort) ? "listpack" : "skiplist",
            _ when ArgumentParser.TryInteger(current.Bytes, out _) => "int",
            _ => key.Length + current.Bytes.Length <= 41 ? "embstr" : "raw",
        };

        bool AreFew(int most, Func<Member, bool> fits) =>
            drafts.Open(key, current.Type) is var draft && draft.Count <= most && draft.All().All(fits);

        bool FitsOneListNode()
        {
            var room = 8185L;
            return AreFew((int)room, element => (room -= element.Value.Length) >= 0);
        }

        static bool IsShort(Member member) => Math.Max(member.Name.Length, member.Value.Length) <= 64;
    }
}
