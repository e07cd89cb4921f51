using System.Text;
using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Transport.Connections;
using KvStore.Wire;
using static KvStore.Wire.ClientConnectionProtocol;

namespace KvStore.Client.Connection;

/// <summary>Logs a client in on each of its connections. Owner: one <see cref="KvClient"/>. Thread-safe.</summary>
internal sealed class ClientLogin(KvClientOptions options, TimeProvider timers)
{
    private const string DefaultAccount = "default";

    /// <summary>The time for obtaining the password and for the node's reply, which is delayed after failed logins.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    /// <summary>
    /// Whether the client sends a login. It then never falls back to Akka.Remote, where its account would not apply.
    /// </summary>
    public bool IsExplicit => options.HasPassword || options.AuthorityFile is not null;

    /// <summary>The account that a node has last confirmed.</summary>
    public string Account { get; private set; } = DefaultAccount;

    /// <summary>A sentence about the last login that ended without a decision; null if there was none.</summary>
    public string? LastTrouble { get; private set; }

    /// <summary>Returns the connection after a successful login. Otherwise closes it, and returns a refusal, if any.</summary>
    public async Task<(ConnectResult Result, string? Refusal)> LogIn(ConnectResult opened, Address node)
    {
        if (!IsExplicit || opened is { DirectConnection: null, Unsupported: false }) return (opened, null);
        var reply = opened.DirectConnection is { } connection
            ? await Exchange(connection)
            : new LoginRefused(
                IsTemporary: true,
                $"It closed the connection ({opened.Reason}). Usually it does not trust this client's certificate, has not "
                + "started yet, is of a release without accounts, or uses Akka.NET's own transport.");
        if (reply is LoggedIn loggedIn) Account = loggedIn.Account;
        if (reply is not LoginRefused refused) return (opened, null);
        opened.DirectConnection?.Abandon();
        return (new ConnectResult(null, Unsupported: false, refused.Reason), RefusalOf(refused, node));
    }

    /// <summary>Returns the error for the client's requests, or null if the refusal is temporary.</summary>
    public string? RefusalOf(LoginRefused refused, Address node)
    {
        LastTrouble = $"The login at {node.Host}:{node.Port} failed. {refused.Reason}";
        return refused.IsTemporary ? null : DenialText.OfLogin(LastTrouble);
    }

    private async Task<IWireMessage> Exchange(DirectConnection connection)
    {
        using var timeout = new CancellationTokenSource(Timeout, timers);
        string password;
        try
        {
            password = await ReadPassword(timeout.Token).WaitAsync(timeout.Token);
        }
        catch (Exception problem)
        {
            return new LoginRefused(IsTemporary: false, $"The password could not be obtained ({problem.Message}).");
        }
        if (options.HasPassword && !KvClientOptions.IsCredential(password))
            return new LoginRefused(IsTemporary: false, $"The password must have 1 to {WireLimits.MaxText} bytes.");
        connection.Send(WireCodec.EncodeNumbered(new Login(new RequestId(1, 1), options.User ?? DefaultAccount, password)));
        try
        {
            var reply = WireCodec.DecodeNumbered(await connection.ReadOpening(_ => true, timeout.Token));
            // A node without accounts admits only the peers that it trusts.
            return reply is LoggedIn or LoginRefused || !options.HasPassword
                ? reply
                : new LoginRefused(IsTemporary: false, "The node is of a release without accounts. Upgrade it.");
        }
        catch (Exception problem) when (problem is IOException or WireFormatException)
        {
            return new LoginRefused(IsTemporary: true, $"The node did not reply ({problem.Message}).");
        }
    }

    /// <summary>Invalid bytes are an error, because replacing them would send another password.</summary>
    internal static async Task<string> ReadPasswordFile(string file, CancellationToken cancelled)
    {
        try
        {
            var strict = new UTF8Encoding(encoderShouldEmitUTF8Identifier: true, throwOnInvalidBytes: true);
            return (await File.ReadAllTextAsync(file, strict, cancelled)).TrimEnd('\r', '\n');
        }
        catch (DecoderFallbackException)
        {
            // The decoder's message quotes bytes of the password.
            throw new InvalidDataException($"{file} is not UTF-8. Save the file as UTF-8");
        }
    }

    private async Task<string> ReadPassword(CancellationToken cancelled) =>
        options.PasswordProvider is { } provider ? await provider(cancelled)
        : options.PasswordFile is { } file ? await ReadPasswordFile(file, cancelled)
        : options.Password ?? "";
}
