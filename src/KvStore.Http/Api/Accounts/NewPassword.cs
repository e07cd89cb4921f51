using System.Text;
using KvStore.Core.Accounts;
using KvStore.Http.Contracts.Accounts;
using KvStore.Node;
using KvStore.Ports.Keys;
using KvStore.Ports.Security;

namespace KvStore.Http.Api.Accounts;

/// <summary>A password that a request has given or asked for.</summary>
/// <param name="hash">Its hash.</param>
/// <param name="generated">The password itself if this node has generated it, to be returned once; otherwise null.</param>
internal sealed class NewPassword(PasswordHash hash, string? generated)
{
    public PasswordHash Hash => hash;

    public static async Task<Outcome<NewPassword>> Of(KvNode node, string? given, bool generate)
    {
        if (given is null != generate) return Problem.Wrong("Give either password or generate_password. Nothing was changed.");
        var password = given ?? NewCredentials.Password();
        var bytes = Encoding.UTF8.GetBytes(password);
        if (PasswordHash.ProblemOf(bytes, node.Accounts.Hasher.MinLength) is { } problem) return Problem.Wrong(problem);
        return new NewPassword(await NewCredentials.Hash(node.Accounts.Hasher, bytes), generate ? password : null);
    }

    public AccountChangeResponse AddTo(AccountChangeResponse response) =>
        response with { PasswordId = hash.Id, Password = generated };
}
