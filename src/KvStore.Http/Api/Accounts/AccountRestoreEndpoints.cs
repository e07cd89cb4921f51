using KvStore.Core.Accounts;
using KvStore.Core.Placement;
using KvStore.Http.Contracts.Accounts;
using KvStore.Http.Contracts.Restore;
using KvStore.Node;
using KvStore.Ports.Keys;
using KvStore.Ports.Web;
using KvStore.Wire;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace KvStore.Http.Api.Accounts;

/// <summary>HTTP routes for restoring accounts. The body is the backup's catalogue in the binary wire format.</summary>
internal sealed class AccountRestoreEndpoints(KvNode node)
{
    /// <summary>More than the largest valid catalogue.</summary>
    private const int MaxBytes = 2 << 20;

    public static void Map(IEndpointRouteBuilder routes, KvNode node)
    {
        var self = new AccountRestoreEndpoints(node);
        routes.MapWithBody(HttpMethods.Post, "/v1/restore/accounts/plan", RouteRule.Admin, self.Plan)
            .ReadsBytes().Returns<AccountsPlanResponse>();
        routes.MapWithBody(HttpMethods.Post, "/v1/restore/accounts", RouteRule.Change("restore accounts"), self.Restore)
            .ReadsBytes().Returns<AccountChangeResponse>();
    }

    /// <summary>Reports what a restore would do, or why it would be refused.</summary>
    private async Task<IResult> Plan(HttpRequest request)
    {
        if (!(await Read(request)).TryGet(out var backup, out var problem)) return ValueResponses.Of(problem);
        var ring = node.Ring;
        var change = new AccountChange.Restore(backup);
        var refusal = RingSteps.ChangeAccounts(ring, change, out _)?.Message ?? AccountResponses.WhyCutsOffNodes(node, change);
        if (refusal is not null) return ApiResults.RefusedChange(StatusCodes.Status409Conflict, refusal);
        return ApiResults.Of(new AccountsPlanResponse
        {
            Missing = IsMissing(backup, ring.Accounts),
            Accounts = [.. backup.Accounts.Select(account => StepOf(account, ring.Accounts.Find(account.Name)))],
        });
    }

    private AccountsPlanResponse.Step StepOf(Account saved, Account? existing)
    {
        var action = existing is null ? "create" : existing == saved ? "keep" : "replace";
        var unusable = saved.AccessKeys.Where(key => !AccountResponses.IsUsable(node, key));
        return new AccountsPlanResponse.Step(saved.Name, action, [.. unusable.Select(key => key.Id)]);
    }

    /// <summary>Returns whether the cluster has none of a backup's revoked certificates, nor an account unchanged.</summary>
    private static bool IsMissing(AccountCatalogue backup, AccountCatalogue own)
    {
        if (backup.Accounts.IsEmpty && backup.Revoked.IsEmpty) return own.IsEmpty;
        var hasAccount = backup.Accounts.Any(saved => own.Accounts.Contains(saved));
        var hasRevocation = own.Revoked.IntersectBy(backup.Revoked.Select(saved => saved.Id), revoked => revoked.Id).Any();
        return !hasAccount && !hasRevocation;
    }

    private async Task<IResult> Restore(HttpRequest request)
    {
        if (!(await Read(request)).TryGet(out var backup, out var problem)) return ValueResponses.Of(problem);
        RequestAccess.Of(request).Detail =
            $"revoked={backup.Revoked.Length} accounts=[{string.Join(' ', backup.Accounts.Select(account => account.Name))}]";
        return await AccountResponses.Change(node, request, new AccountChange.Restore(backup));
    }

    private async Task<Outcome<AccountCatalogue>> Read(HttpRequest request)
    {
        using var share = node.RequestMemory.Open();
        if (!(await ValueBody.Read(request, MaxBytes, share)).TryGet(out var body, out var problem))
            return problem.Code == ValueBody.TooLarge ? RestoreEndpoints.Unreadable : problem;
        try
        {
            return WireCodec.DecodeAccounts(body);
        }
        catch (WireFormatException)
        {
            return RestoreEndpoints.Unreadable;
        }
    }
}
