using Akka.Actor;

namespace Petabridge.Cmd;

/// <summary>One line of a command's response. A command sends any number of non-final responses, then a final one.</summary>
public class CommandResponse : INoSerializationVerificationNeeded
{
    /// <summary>A final response that prints no line.</summary>
    public static readonly CommandResponse Empty = new("");

    public CommandResponse(string msg, bool final = true)
    {
        Msg = msg;
        Final = final;
    }

    public bool Final { get; }

    public string Msg { get; }
}
