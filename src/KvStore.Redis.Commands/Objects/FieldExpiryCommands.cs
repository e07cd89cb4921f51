using KvStore.Core.Objects;
using KvStore.Redis.Commands.Expiries;
using static KvStore.Redis.Commands.CommandFlags;

namespace KvStore.Redis.Commands.Objects;

/// <summary>
/// Commands on the expiries of a hash's fields. As in redis-server, the key's type is checked before the arguments are parsed.
/// </summary>
internal static class FieldExpiryCommands
{
    /// <summary>The replies for one field.</summary>
    private const long NoField = -2, NoExpiry = -1, NotAllowed = 0, Changed = 1, Deleted = 2;

    private const int Seconds = 1000, Milliseconds = 1;

    private const string NextExpiry = "KV.HNEXTTTL";

    private static readonly CommandGroup Hashes = new("hash", ObjectType.Hash);

    public static readonly CommandTableEntry[] All =
    [
        Setter("HEXPIRE", "Sets the time to live of fields, in seconds.", Seconds, isRelative: true),
        Setter("HPEXPIRE", "Sets the time to live of fields, in milliseconds.", Milliseconds, isRelative: true),
        Setter("HEXPIREAT", "Sets the expiry of fields, in Unix seconds.", Seconds, isRelative: false),
        Setter("HPEXPIREAT", "Sets the expiry of fields, in Unix milliseconds.", Milliseconds, isRelative: false),
        Getter("HTTL", "Returns the time to live of fields, in seconds.", Seconds, isRelative: true),
        Getter("HPTTL", "Returns the time to live of fields, in milliseconds.", Milliseconds, isRelative: true),
        Getter("HEXPIRETIME", "Returns the expiry of fields, in Unix seconds.", Seconds, isRelative: false),
        Getter("HPEXPIRETIME", "Returns the expiry of fields, in Unix milliseconds.", Milliseconds, isRelative: false),
        Hashes.OnObject("HPERSIST", -5, Stores | Fast | NeedsMajority, "Removes the expiry of fields.",
            arguments => hash => ForEach(hash, Fields(arguments), field => Persist(hash, field))),
        Hashes.OnObject("HGETDEL", -5, Removes | Fast | Many | NeedsMajority, "Returns the values of fields and removes them.",
            arguments => hash => Values(hash, Fields(arguments), field => hash.Remove(field.Name))),
        Hashes.OnObject("HGETEX", -5, Stores | Fast | Many | NeedsMajority,
            "Returns the values of fields and changes their expiry.",
            arguments => hash => GetAndExpire(hash, new FieldOptions(arguments, hash.At))),
        // Unlike the others, it checks its arguments before the key's type.
        new CommandGroup("hash", type: null).OnKey(
            "HSETEX", -6, Stores | Fast | NeedsMembers | Available, "Sets fields with their expiry. [FNX, FXX] [KEEPTTL]",
            arguments => (current, at) => SetAll(new FieldOptions(arguments, at), new ObjectDraft(current, ObjectType.Hash, at)))
            with { MajorityOptions = new("FNX, FXX, KEEPTTL, EXAT, PXAT, EX 0, PX 0", FieldOptions.NeedsMajority) },
        Hashes.OnObject(NextExpiry, 2, Reads | Internal, "", _ => hash => MemberReplies.Of(hash.TimeToNextExpiry ?? NoExpiry)),
    ];

    /// <summary>Returns the command that replies with the milliseconds until a field expires, or -1 if none will.</summary>
    public static Invocation NextExpiryOf(ReadOnlyMemory<byte> key) => new(NextExpiry, [key]);

    private static CommandTableEntry Setter(string name, string summary, int unit, bool isRelative) =>
        Hashes.OnObject(name, -6, Stores | Fast | NeedsMajority, $"{summary} [NX | XX | GT | LT]", arguments => hash =>
        {
            var given = arguments.Integer(1);
            var start = isRelative ? hash.At.Now : 0;
            if (given < 0) throw new RefusedException("invalid expire time, must be >= 0");
            if (given > (Member.MaxExpiry - start) / unit) return CommandErrors.ExpireTime(name);
            var (condition, fields) = Options(arguments);
            var expiry = start + given * unit;
            var isPast = given == 0 || expiry <= hash.At.ExpiryTime;
            return ForEach(hash, fields, field =>
            {
                if (!condition.Allows(field.ExpiresAt, expiry)) return NotAllowed;
                if (isPast) hash.Remove(field.Name);
                else hash.SetExpiry(field, expiry);
                return isPast ? Deleted : Changed;
            });
        });

    private static CommandTableEntry Getter(string name, string summary, int unit, bool isRelative) =>
        Hashes.OnObject(name, -5, Reads | Fast, summary, arguments => hash => ForEach(hash, Fields(arguments), field =>
            field.ExpiresAt == 0 ? NoExpiry : (Math.Max(0, field.ExpiresAt - (isRelative ? hash.At.Now : 0)) + unit - 1) / unit))
            with { Tips = isRelative ? CommandTips.Varies : "" };

    private static Decision SetAll(FieldOptions options, ObjectDraft hash)
    {
        var fields = options.Fields.Chunk(2).Select(pair => new Member(pair[0], pair[1])).ToList();
        if (options.MustExist is { } exists && fields.Exists(field => hash.Has(field.Name) != exists))
            return Decision.Only(Reply.Zero);
        foreach (var field in fields)
        {
            var expiresAt = options.ExpiryOption == "KEEPTTL" ? hash.Find(field.Name)?.ExpiresAt ?? 0 : options.ExpiresAt;
            if (options.IsPast) hash.Remove(field.Name);
            else hash.Put(field with { ExpiresAt = expiresAt });
        }
        return new Decision(hash.Change, Reply.One);
    }

    private static Reply.List GetAndExpire(ObjectDraft hash, FieldOptions options) => Values(hash, options.Fields, field =>
    {
        if (options.IsPast) hash.Remove(field.Name);
        else if (options.ExpiresAt != 0) hash.SetExpiry(field, options.ExpiresAt);
        else if (options.ExpiryOption is not null) Persist(hash, field);
    });

    /// <summary>Returns the values of fields, and changes each one that exists.</summary>
    private static Reply.List Values(ObjectDraft hash, IEnumerable<ReadOnlyMemory<byte>> names, Action<Member> change) =>
        MemberReplies.List(names.Select(name =>
        {
            if (hash.Find(name) is not { } field) return Reply.None;
            change(field);
            return MemberReplies.Value(field);
        }));

    private static long Persist(ObjectDraft hash, Member field)
    {
        if (field.ExpiresAt == 0) return NoExpiry;
        hash.SetExpiry(field, 0);
        return Changed;
    }

    private static Reply.List ForEach(ObjectDraft hash, IEnumerable<ReadOnlyMemory<byte>> names, Func<Member, long> apply) =>
        MemberReplies.List(names.Select(name => MemberReplies.Of(hash.Find(name) is { } field ? apply(field) : NoField)));

    /// <summary><c>key FIELDS count field...</c></summary>
    private static IEnumerable<ReadOnlyMemory<byte>> Fields(Arguments arguments) =>
        arguments.Option(1) != "FIELDS"
            ? throw new RefusedException("Mandatory argument FIELDS is missing or not at the right position")
            : arguments.AtLeast(2, 1, "Number of fields must be a positive integer") != arguments.Count - 3
                ? throw new RefusedException("The `numfields` parameter must match the number of arguments")
                : arguments.From(3);

    /// <summary>Parses the condition and <c>FIELDS count field...</c>, which follow the time in any order.</summary>
    private static (ExpireCondition Condition, IEnumerable<ReadOnlyMemory<byte>> Fields) Options(Arguments arguments)
    {
        var conditions = new HashSet<string>();
        var first = 0;
        var count = 0;
        for (var i = 2; i < arguments.Count; i++)
        {
            var keyword = arguments.Option(i);
            if (keyword is "NX" or "XX" or "GT" or "LT") conditions.Add(keyword);
            else if (keyword != "FIELDS")
                throw new RefusedException($"unknown argument: {ExpireCondition.TextOf(arguments[i])}");
            else if (count > 0) throw new RefusedException("FIELDS keyword specified multiple times");
            else
            {
                first = i + 2;
                count = CountAt(arguments, i + 1);
                i += 1 + count;
            }
        }
        if (count == 0) throw new RefusedException("missing FIELDS argument");
        if (conditions.Count > 1) throw new RefusedException("Multiple condition flags specified");
        return (
            new ExpireCondition(
                conditions.Contains("NX"), conditions.Contains("XX"), conditions.Contains("GT"), conditions.Contains("LT")),
            arguments.From(first).Take(count));
    }

    private static int CountAt(Arguments arguments, int index)
    {
        const string NotPositive = "Parameter `numFields` should be greater than 0";
        if (index + 1 >= arguments.Count) throw new RefusedException("FIELDS requires at least numfields and one field argument");
        var count = arguments.AtLeast(index, 1, NotPositive);
        return count > int.MaxValue ? throw new RefusedException(NotPositive)
            : count >= arguments.Count - index ? throw new RefusedException("wrong number of arguments")
            : (int)count;
    }
}
