namespace Petabridge.Cmd.Protocol;

/// <summary>
/// The messages between a console client and a host; docs/internals/formats/wire.md#console-protocol has the grammar.
/// </summary>
internal abstract record ConsoleMessage
{
    private ConsoleMessage()
    {
    }

    /// <summary>A client's first message.</summary>
    public sealed record Hello(byte Version, string Password) : ConsoleMessage
    {
        /// <summary>The account to log in with. If empty, the frame is the one that hosts of every release accept.</summary>
        public string User { get; init; } = "";

        public override string ToString() => $"Hello {Version} {User}";
    }

    /// <summary>The reply to a hello: the host's address and all available commands.</summary>
    public sealed record Welcome(byte Version, string Host, IReadOnlyList<PaletteInfo> Palettes) : ConsoleMessage;

    /// <summary>The reason why the host refuses or ends the session. The host then closes the connection.</summary>
    public sealed record Refused(string Why) : ConsoleMessage
    {
    }

    /// <summary>A command line as typed. The client may send the next one after this one has ended.</summary>
    public sealed record Run(string Line) : ConsoleMessage;

    /// <summary>One line of the response.</summary>
    public sealed record Output(string Text) : ConsoleMessage;

    /// <summary>The end of the response. An empty text prints no line.</summary>
    public sealed record End(bool HasFailed, string Text) : ConsoleMessage;

    /// <summary>Cancels the running command, if any; <see cref="End"/> then follows.</summary>
    public sealed record Cancel : ConsoleMessage;
}

/// <summary>A palette, as a client shows it.</summary>
internal sealed record PaletteInfo(string Name, IReadOnlyList<CommandInfo> Commands);

/// <summary>A command, as a client shows it.</summary>
internal sealed record CommandInfo(string Name, string Description, IReadOnlyList<ArgumentInfo> Arguments);

/// <summary>An argument, as a client shows it.</summary>
internal sealed record ArgumentInfo(
    string Name, string Description, IReadOnlyList<string> Switches, bool IsMandatory, bool AllowsMultiple, string Default,
    IReadOnlyList<string> Suggestions);
