using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.PartiQL;
using KvStore.DynamoDb.Tables.Requests;
using KvStore.Node.TableApi;
using KvStore.Node.Tables;

namespace KvStore.DynamoDb.Server.Statements;

/// <summary>
/// Plans authorized statements with the cached definitions of their tables, and runs the plans. Thread-safe.
/// <para>Invariants: (1) no statement is refused because of a cached definition; (2) a plan is run again only after an error that
/// has changed nothing.</para>
/// </summary>
internal sealed class StatementRunner(ITableService tables)
{
    /// <summary>Runs a write. An error that depends on the stored item is in the result.</summary>
    public Task<ItemWriteResult> Write(Call call, WriteStatement statement) => Run(statement, statement.Plan, async request =>
    {
        var (result, _) = await tables.WriteItem(request, call.Invocation);
        return result.Error is { } error ? result with { Error = statement.Translate(error) } : result;
    });

    public Task<TResult> Run<TPlan, TResult>(
        Statement statement, Func<TableDefinition, TPlan> plan, Func<TPlan, Task<TResult>> run) =>
        Run([statement], (_, table) => plan(table), plans => run(plans[0]));

    /// <param name="statements">The statements.</param>
    /// <param name="plan">Plans the statement at a position.</param>
    /// <param name="run">Runs the plans of all statements.</param>
    public async Task<TResult> Run<TPlan, TResult>(
        IReadOnlyList<Statement> statements, Func<int, TableDefinition, TPlan> plan, Func<TPlan[], Task<TResult>> run)
    {
        var plans = new TPlan[statements.Count];
        var versions = await Plan(statements, plan, plans);
        for (var retries = versions.Count; ; retries--)
        {
            try
            {
                return await run(plans);
            }
            catch (TableException refusal)
                when (retries > 0 && refusal.Error.Type is ErrorType.Validation or ErrorType.TransactionCanceled)
            {
                // If a request did not fit its table, the service has now cached the current definition of that table.
                var current = await Plan(statements, plan, plans);
                if (current.SequenceEqual(versions)) throw;
                versions = current;
            }
        }
    }

    /// <summary>Fills <paramref name="plans"/>, and returns which definition of each table they were made with.</summary>
    private async Task<List<(ulong Id, ulong Version)>> Plan<TPlan>(
        IReadOnlyList<Statement> statements, Func<int, TableDefinition, TPlan> plan, TPlan[] plans)
    {
        var versions = new List<(ulong, ulong)>();
        foreach (var positions in Enumerable.Range(0, plans.Length).GroupBy(position => statements[position].TableName))
        {
            var used = await tables.Check(positions.Key, table =>
            {
                foreach (var position in positions) plans[position] = plan(position, table);
            });
            versions.Add((used.Id, used.Version));
        }
        return versions;
    }
}
