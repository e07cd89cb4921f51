using Akka.Actor;
using Petabridge.Cmd.Host;

namespace Petabridge.Cmd;

/// <summary>A parsed command: each switch with its value, in the order given.</summary>
public sealed class Command : INoSerializationVerificationNeeded
{
    private readonly Tuple<string, string>[] _arguments;

    public Command(string palette, string name, Tuple<string, string>[] arguments)
    {
        Palette = palette;
        Name = name;
        _arguments = [.. arguments];
    }

    public IEnumerable<Tuple<string, string>> Arguments => _arguments;

    public string Name { get; }

    internal string Palette { get; }

    /// <summary>The session of the client that sent the command.</summary>
    internal IConsoleSession? Session { get; set; }
}
