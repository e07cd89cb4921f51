namespace KvStore.Commands;

/// <summary>A subcommand, which COMMAND, INFO and CLIENT LIST report under a name such as "client|list".</summary>
/// <param name="Name">The name in upper case, without that of the command.</param>
/// <param name="Arity">The number of arguments including both names; -n means at least n.</param>
/// <param name="Tips">The <see cref="CommandTips"/>, separated by spaces.</param>
internal sealed record Subcommand(string Name, int Arity, string Tips = "");
