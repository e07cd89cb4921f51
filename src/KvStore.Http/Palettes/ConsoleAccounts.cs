using KvStore.Node.Accounts;
using KvStore.Ports.Security;
using Petabridge.Cmd;
using Petabridge.Cmd.Host;

namespace KvStore.Http.Palettes;

/// <summary>
/// Connects the console host to the node's accounts and certificate. The host of the Petabridge.Cmd packages has no login and no
/// TLS, so there every client has all rights.
/// </summary>
internal static class ConsoleAccounts
{
#if PETABRIDGE_CMD_PACKAGES
    public static void Install(PetabridgeCmd console, Authenticator accounts, LoginPort port)
    {
        // There is no login to check.
    }

    public static void Secure(PetabridgeCmd console, ListenerTls tls, bool isRequired)
    {
        // The settings keep this console on loopback.
    }

    public static void RefuseAll(PetabridgeCmd console)
    {
        // The settings keep this console on loopback.
    }

    public static Login LoginOf(Command command) => Login.Node;

    public static ErroredCommandResponse Error(string message, bool isUnknown) => new(message);
#else
    public static void Install(PetabridgeCmd console, Authenticator accounts, LoginPort port) =>
        console.Login = ConsoleSession.LoginAt(accounts, port);

    public static void Secure(PetabridgeCmd console, ListenerTls tls, bool isRequired) =>
        console.Tls = new ConsoleTls(tls.OptionsWithoutClientCertificate, isRequired);

    public static void RefuseAll(PetabridgeCmd console) => console.Login = (_, _, _) =>
        Task.FromResult<(IConsoleSession?, string)>((null,
            "The application has started this console before its node could secure it. Nothing was done. "
            + "Remove the application's call of Start."));

    /// <summary>Returns the login of a command's sender. Only code in this process can send one without a session.</summary>
    public static Login LoginOf(Command command) =>
        command.Session is null ? Login.Node : ((ConsoleSession)command.Session).Login;

    /// <param name="message">The error message.</param>
    /// <param name="isUnknown">Whether the command may have been applied, which the audit log then says.</param>
    public static ErroredCommandResponse Error(string message, bool isUnknown) => new(message) { IsUnknown = isUnknown };
#endif
}
