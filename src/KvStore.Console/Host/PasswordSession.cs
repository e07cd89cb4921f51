using System.Security.Cryptography;
using System.Text;

namespace Petabridge.Cmd.Host;

/// <summary>The session of a host without accounts: a client that knows the host's password may run every command.</summary>
internal sealed class PasswordSession : IConsoleSession
{
    public static ConsoleLogin Login(string expected) => (user, password, _) => Task.FromResult<(IConsoleSession?, string)>(
        user.Length > 0 ? (null, "This console has no accounts. Nothing was done. Log in without a user name.")
        : CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(password), Encoding.UTF8.GetBytes(expected))
            ? (new PasswordSession(), "")
            : (null, $"The password is wrong. Nothing was done. Use the one in {ConsoleSection.Name}.password."));

    public void Watch(Action changed)
    {
        // The password is read once, at startup.
    }

    public string? WhyClosed() => null;

    public string? Begin(CommandPaletteHandler palette, Command command) => null;

    public void End(bool? hasFailed)
    {
        // There is no audit log.
    }

    public void Dispose()
    {
        // It holds nothing.
    }
}
