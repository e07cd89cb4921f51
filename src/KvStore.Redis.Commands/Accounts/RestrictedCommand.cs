using System.Text;
using KvStore.Core.Accounts;
using KvStore.Redis.Commands.Scripts;

namespace KvStore.Redis.Commands.Accounts;

/// <summary>
/// A script or SORT together with the rights of its caller: <c>KV.AS role keys channels name argument...</c>. Only the leader
/// learns which keys and channels such a command uses, so it checks them. The origin has checked the bucket.
/// Any <see cref="StoredRules"/> follow the role in its argument, so a leader that does not know them refuses the command.
/// <para>Invariant: it only takes rights away, because a command without it has all of them and it cannot be nested.</para>
/// </summary>
internal sealed record RestrictedCommand(Rights Rights, MultiKeyCommand Inner, Invocation Invocation) : MultiKeyCommand
{
    public const string Name = "KV.AS";

    /// <summary>A pattern has no control characters.</summary>
    private const char Separator = '\n';

    internal static readonly CommandTableEntry[] All = [CommandTableEntry.Internal(Name, -5, KeyPositions.None, Parse)];

    public override IReadOnlyList<ReadOnlyMemory<byte>> Keys => Inner.Keys;

    public override AccessMode Access => Rights.Role < Role.Write ? AccessMode.Reads : Inner.Access;

    /// <summary>Whether a command may use keys or channels that its arguments do not name.</summary>
    public static bool AppliesTo(string name) =>
        name is "EVAL" or "EVAL_RO" or "FCALL" or "FCALL_RO" or "SORT" or "SORT_RO" or ScriptCommands.WithReadsName;

    public static Invocation Of(Rights rights, Invocation invocation) => new(
        Name,
        [
            Encode([$"{(int)rights.Role}", .. StoredRules.Of(rights)]),
            Encode(rights.Keys.Patterns), Encode(rights.Channels.Patterns),
            Encoding.ASCII.GetBytes(invocation.Name), .. invocation.Arguments,
        ]);

    public override bool NeedsMajority(Invocation invocation) => !IsRead && Inner.NeedsMajority(Invocation);

    public override Reply Run(KeyValues keys, CommandContext at) => keys.Run(Inner, Invocation, at with { Rights = Rights });

    private static RestrictedCommand Parse(Arguments arguments)
    {
        var words = Encoding.UTF8.GetString(arguments[0].Span).Split(Separator, StoredRules.MaxRules + 2);
        var inner = new Invocation(arguments.Option(3), [.. arguments.From(4)]);
        if (words[0] is not ("0" or "1" or "2") || !AppliesTo(inner.Name)) throw RefusedException.Syntax();
        if (!CommandTable.TryParse(inner, out var command, out var wrong)) throw new RefusedException(wrong);
        var plain = new Rights((Role)(words[0][0] - '0'), PatternSet.All, Decode(arguments[1]), Decode(arguments[2]));
        if (plain.Role < Role.Write && command is not (RunScript or { IsRead: true })) throw RefusedException.Syntax();
        return new RestrictedCommand(
            StoredRules.Read(plain, words.AsSpan(1)) ?? throw RefusedException.Syntax(), (MultiKeyCommand)command, inner);
    }

    private static byte[] Encode(IEnumerable<string> words) => Encoding.UTF8.GetBytes(string.Join(Separator, words));

    private static PatternSet Decode(ReadOnlyMemory<byte> bytes) =>
        bytes.Length <= Account.MaxPatterns * (Account.MaxPatternBytes + 1)
            ? new PatternSet(Encoding.UTF8.GetString(bytes.Span).Split(Separator, StringSplitOptions.RemoveEmptyEntries))
            : throw RefusedException.Syntax();
}
