#if !PETABRIDGE_CMD_PACKAGES
using System.Text;
using KvStore.Core.Accounts;
using KvStore.Node.Accounts;
using Petabridge.Cmd;
using Petabridge.Cmd.Host;

namespace KvStore.Http.Palettes;

/// <summary>
/// A console client's login. It applies each command's <see cref="ConsoleRule"/>, and audits administrative changes. Owner: the
/// client's connection actor.
/// <para>Invariant: a built-in command without a rule never runs.</para>
/// </summary>
internal sealed class ConsoleSession(AuditLog audit, Caller caller, Login login) : IConsoleSession
{
    private (ConsoleRule Rule, string Action, string Detail)? _running;
    private CancellationTokenRegistration _revoked;
    private IDisposable? _watch;

    public Login Login => login;

    public static ConsoleLogin LoginAt(Authenticator accounts, LoginPort port) => async (user, password, from) =>
    {
        var client = new Caller(port, from);
        var result = user.Length + password.Length == 0
            ? await accounts.LogIn(client)
            : await accounts.LogIn(client, user, Encoding.UTF8.GetBytes(password));
        if (result.Login is { } accepted) return (new ConsoleSession(accounts.Audit, client, accepted), "");
        if (user.Length > 0 || result.IsTemporary) return (null, result.Message);
        if (port.Advice is not null) return (null, port.Explain("The login has failed. Nothing was done."));
        var problem = password.Length == 0 ? "The console needs a password" : "The password is wrong";
        return (null, $"{problem}. Nothing was done. Set KV_CONSOLE_PASSWORD to the password of the Redis port, or to "
            + $"{ConsoleSection.Name}.password if the node has that setting. To use an account, name it in KV_USER.");
    };

    public void Watch(Action changed)
    {
        _watch = login.WatchRights(changed);
        _revoked = login.Revoked.Register(changed);
    }

    public string? WhyClosed() =>
        login.Revoked.IsCancellationRequested ? "This login has been revoked. A running command was stopped. Log in again."
        : _running is { Rule.Role: var role } && !login.Rights.Allows(Access.Of(role))
            ? $"Account '{login.Account}' has lost the role {role.Name()}. The running command was stopped."
        : null;

    public string? Begin(CommandPaletteHandler palette, Command command)
    {
        var name = $"{palette.Palette.ModuleName} {command.Name}";
        // By type, because an application can register a palette under the name of a built-in one.
        var isBuiltIn = palette is KvPalette or JournalPalette || palette.GetType().Assembly == typeof(PetabridgeCmd).Assembly;
        if ((isBuiltIn ? ConsoleRule.Of(name) : ConsoleRule.OfApplication) is not { } rule)
            return $"'{name}' has no access rule, so no account may use it. Nothing was done. Report this as a bug.";
        // The values in an application's command may be secrets.
        var detail = string.Join(
            ' ', command.Arguments.Select(given => isBuiltIn ? $"{given.Item1} {given.Item2}".TrimEnd() : given.Item1));
        var refusal = login.Refusal(Access.Of(rule.Role));
        if (refusal is null) _running = (rule, name, detail);
        else if (rule.Role == Role.Admin) _ = audit.Record(caller, login, name, detail, AuditOutcome.Denied);
        return refusal;
    }

    public void End(bool? hasFailed)
    {
        var outcome = hasFailed switch { null => AuditOutcome.Unknown, true => AuditOutcome.Refused, _ => AuditOutcome.Done };
        if (_running is { Rule.IsChange: true } change) _ = audit.Record(caller, login, change.Action, change.Detail, outcome);
        _running = null;
    }

    public void Dispose()
    {
        _revoked.Unregister();
        _watch?.Dispose();
    }
}
#endif
