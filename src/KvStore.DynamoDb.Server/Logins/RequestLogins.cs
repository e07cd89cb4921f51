using KvStore.Core.Accounts;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Replies;
using KvStore.Node.Accounts;

namespace KvStore.DynamoDb.Server.Logins;

/// <summary>
/// Logs in each request with the access key that has signed it. An SDK always signs, so a request whose key id cannot be one of
/// the cluster's counts as one without credentials. Thread-safe.
/// <para>Invariants: (1) a request that names an existing or a removed access key never becomes <c>default</c>; (2) neither does
/// any other, once an account has had an access key.</para>
/// </summary>
internal sealed class RequestLogins(Authenticator accounts, TimeProvider time)
{
    /// <summary>
    /// Does all that needs no body. Returns the login of a certificate or of <c>default</c>, or null if the signature decides.
    /// </summary>
    public async ValueTask<Login?> Begin(Caller caller, RequestSignature signature)
    {
        var id = signature.KeyId;
        if (!id.StartsWith(AccessKey.IdPrefix, StringComparison.Ordinal) && accounts.Catalogue.FindByAccessKey(id) is null)
        {
            var result = await accounts.LogIn(caller);
            if (result.Login is { } login && (!accounts.Catalogue.NeedsAccessKey || NamesAccount(caller))) return login;
            if (result.Failure is not (LoginFailure.None or LoginFailure.Required)) throw Refusal(result);
        }
        if (accounts.IsConfirmed && accounts.Catalogue.FindByAccessKey(id) is null)
            throw Refusal(await accounts.LogIn(caller, id, isSignedWith: _ => false));
        signature.CheckScope(time.GetUtcNow());
        return null;
    }

    public async ValueTask<Login> Verify(Caller caller, RequestSignature signature, ReadOnlyMemory<byte> body)
    {
        var differs = false;
        var result = await accounts.LogIn(caller, signature.KeyId, secret =>
        {
            differs = !signature.IsMadeWith(secret, body.Span);
            return !differs;
        });
        return result.Login ?? throw (differs ? ProtocolErrors.WrongSignature() : Refusal(result));
    }

    private static Exception Refusal(LoginResult result) => result.IsTemporary
        ? new TableException(new TableError(ErrorType.Throttling, result.Message))
        : ProtocolErrors.UnknownAccessKey();

    private bool NamesAccount(Caller caller) =>
        caller.Certificate is { } certificate
        && accounts.Catalogue.FindByCertificateName(CertificateId.NameOf(certificate)) is not null;
}
