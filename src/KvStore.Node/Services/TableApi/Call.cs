using System.Text.Json;
using KvStore.Core.Accounts;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.PartiQL;
using KvStore.DynamoDb.Tables.Replies;
using KvStore.DynamoDb.Tables.Transactions;
using KvStore.Node.Accounts;

namespace KvStore.Node.TableApi;

/// <summary>An entry in the list of operations.</summary>
/// <param name="Name">The name in the header X-Amz-Target.</param>
/// <param name="Role">The highest role that it needs for a table. Operations that need an admin are audited.</param>
/// <param name="Run">Validates the request, authorizes the <see cref="Call"/> for each table, and runs it.</param>
/// <param name="Service">The prefix of the name in that header.</param>
internal sealed record Operation(string Name, Role Role, Func<Call, Task<ApiReply>> Run, string Service = "DynamoDB_20120810");

/// <summary>An authenticated request.</summary>
/// <param name="Operation">Its operation.</param>
/// <param name="Json">Its body, which is valid until the operation ends.</param>
/// <param name="Login">Its account and rights.</param>
/// <param name="Host">The host and port to which the client has sent it.</param>
/// <param name="Memory">Its part of the node's memory.</param>
internal sealed record Call(Operation Operation, JsonElement Json, Login Login, string Host, CallMemory Memory)
{
    private Role? _highestRole;

    /// <summary>What an SDK's attempts at one write have in common; null for other clients.</summary>
    public RequestToken? Invocation { get; init; }

    /// <summary>The idempotency token of a validated transaction, or null.</summary>
    public RequestToken? TransactionToken => RequestToken.Of(Login.Account, Json) ?? Invocation;

    /// <summary>The table that was last authorized or denied; null if validation has failed before that.</summary>
    public string? Table { get; private set; }

    /// <summary>Whether the request is certain to have changed nothing.</summary>
    public bool IsRead => (_highestRole ?? Operation.Role) == Role.Read;

    /// <summary>Runs the operation. A change of a table's definition is in the audit log before the task completes.</summary>
    /// <param name="audit">The node's audit log.</param>
    /// <param name="caller">Null for the client of an embedded node, which is not audited.</param>
    public Task<ApiReply> Run(AuditLog audit, Caller? caller) =>
        Operation.Role == Role.Admin && caller is not null ? RunAudited(audit, caller) : Operation.Run(this);

    public bool IsAllowed(string table) => Login.Rights.Allows(Access.ToTable(Operation.Role, table));

    /// <summary>Returns the table's name.</summary>
    /// <exception cref="ProtocolException">The account lacks the operation's right for this table.</exception>
    public string Authorize(string table) => Authorize(table, Operation.Role, Operation.Name);

    /// <exception cref="ProtocolException">The account lacks the right for what the statement does to its table.</exception>
    public void Authorize(Statement statement) =>
        Authorize(statement.TableName, statement is SelectStatement ? Role.Read : Role.Write, statement.Action);

    private string Authorize(string table, Role role, string action)
    {
        if (_highestRole is null || role > _highestRole) _highestRole = role;
        Table = table;
        var access = action switch
        {
            "CreateTable" => Access.ToTable(role, table, NamedCommand.CreateTable),
            "DeleteTable" => Access.ToTable(role, table, NamedCommand.DeleteTable),
            _ => Access.ToTable(role, table),
        };
        return Login.Refusal(access) is { } reason
            ? throw ProtocolErrors.AccessDenied(Login.Account, action, table, reason)
            : table;
    }

    private async Task<ApiReply> RunAudited(AuditLog audit, Caller caller)
    {
        var outcome = AuditOutcome.Unknown;
        try
        {
            var reply = await Operation.Run(this);
            outcome = AuditOutcome.Done;
            return reply;
        }
        catch (TableException refusal) when (refusal.Error.Type != ErrorType.InternalServerError)
        {
            outcome = AuditOutcome.Refused;
            throw;
        }
        catch (ProtocolException)
        {
            outcome = Table is null ? AuditOutcome.Refused : AuditOutcome.Denied;
            throw;
        }
        finally
        {
            var detail = Table is null ? "" : $"table={Table}";
            await audit.Record(caller, Login, Operation.Name, detail, outcome);
        }
    }
}
