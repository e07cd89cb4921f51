using System.Collections.Frozen;
using System.Text;

namespace KvStore.Core.Accounts;

/// <summary>A command or subcommand as rules see it. Requests at other ports count as one of these. Immutable.</summary>
/// <param name="Name">The name in upper case, such as GET or CONFIG|SET.</param>
/// <param name="Categories">Its categories. A command with subcommands has those that all of them share.</param>
internal sealed record NamedCommand(string Name, CommandCategories Categories)
{
    public const string ReadJournal = "KV.JOURNAL|READ", WriteJournal = "KV.JOURNAL|WRITE";

    public const string Tables = "KV.TABLE", ReadTable = "KV.TABLE|READ", WriteTable = "KV.TABLE|WRITE";

    public const string CreateTable = "KV.TABLE|CREATE", AlterTable = "KV.TABLE|ALTER", DeleteTable = "KV.TABLE|DELETE";

    /// <summary>The categories by their lower-case names.</summary>
    public static readonly FrozenDictionary<string, CommandCategories> CategoriesByName =
        Enum.GetValues<CommandCategories>().Skip(1).ToFrozenDictionary(category => category.ToString().ToLowerInvariant());

    private static readonly FrozenDictionary<string, NamedCommand> ByName = Build().ToFrozenDictionary();

    public static IEnumerable<NamedCommand> All => ByName.Values;

    /// <summary>The command whose rules also apply to this one, or null.</summary>
    public string? Parent { get; private init; }

    public KeyUse FirstKey { get; private init; }

    public KeyUse OtherKeys { get; private init; }

    public IReadOnlyList<NamedCommand> Subcommands { get; private init; } = [];

    public static NamedCommand? Find(string name) => ByName.GetValueOrDefault(name);

    /// <summary>Returns the subcommand that the argument names, or else the command. Null if the command is unknown.</summary>
    public static NamedCommand? Find(string name, ReadOnlySpan<byte> firstArgument)
    {
        if (!ByName.TryGetValue(name, out var command)) return null;
        // Some commands ignore what follows a zero byte in a keyword.
        var end = command.Subcommands.Count > 0 ? firstArgument.IndexOf((byte)0) : -1;
        if (end >= 0) firstArgument = firstArgument[..end];
        for (var i = 0; i < command.Subcommands.Count; i++)
        {
            var subcommand = command.Subcommands[i];
            if (Ascii.EqualsIgnoreCase(firstArgument, subcommand.Name.AsSpan(name.Length + 1))) return subcommand;
        }
        return command;
    }

    public static IEnumerable<string> NamesOf(CommandCategories categories) =>
        CategoriesByName.Where(one => categories.HasFlag(one.Value)).OrderBy(one => one.Value).Select(one => one.Key);

    private static Dictionary<string, NamedCommand> Build()
    {
        var all = new Dictionary<string, NamedCommand>();
        foreach (var (listed, names) in AclCommandList.ByCategories)
        {
            var categories = listed.Split(' ').Select(name => CategoriesByName[name]).Aggregate((one, other) => one | other);
            var use = categories.HasFlag(CommandCategories.Write) ? KeyUse.Both : KeyUse.Read;
            foreach (var name in names.ToUpperInvariant().Split(' '))
            {
                var parent = name.Split('|') is [var container, _] ? container : null;
                all.Add(name, new NamedCommand(name, categories) { Parent = parent, FirstKey = use, OtherKeys = use });
            }
        }
        foreach (var (first, others, names) in AclCommandList.KeyUses)
        {
            foreach (var name in names.ToUpperInvariant().Split(' '))
                all[name] = all[name] with { FirstKey = first, OtherKeys = others };
        }
        foreach (var family in all.Values.Where(one => one.Parent is not null).ToLookup(one => one.Parent!))
        {
            var shared = family.Select(one => one.Categories).Aggregate((one, other) => one & other);
            all.Add(family.Key, new NamedCommand(family.Key, shared) { Subcommands = [.. family] });
        }
        foreach (var (name, original) in AclCommandList.Variants)
            all.Add(name, all[original] with { Name = name, Parent = original });
        return all;
    }
}
