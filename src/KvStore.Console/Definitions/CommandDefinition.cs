using System.Collections.Immutable;

namespace Petabridge.Cmd;

/// <summary>The name, description and arguments of a command. Immutable.</summary>
public sealed class CommandDefinition
{
    internal CommandDefinition(string name, string description, ImmutableList<ArgumentDefinition> arguments)
    {
        Name = name;
        Description = description;
        Arguments = arguments;
    }

    public string Description { get; }

    public string Name { get; }

    internal ImmutableList<ArgumentDefinition> Arguments { get; }

    internal ArgumentDefinition? ArgumentOf(string @switch) => Arguments.Find(argument => argument.Switches.Contains(@switch));
}
