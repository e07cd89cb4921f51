using System.Runtime.CompilerServices;
using KvStore.DynamoDb.Tables.Values;
using static KvStore.Manual.LimitsPage;

namespace KvStore.DynamoDb.Tables.PartiQL;

/// <summary>docs/clients/partiql.md agrees with the code.</summary>
public sealed class PartiQLManualSpec
{
    private static readonly string[] Lines = File.ReadAllLines(Location());

    [Fact]
    public void The_manual_has_the_limits_of_statements() => Assert.Equal(
        [
            $"| characters of a statement | {Number(StatementLimits.Characters)} |",
            "| parameters of a statement | "
            + $"{Number(StatementLimits.Parameters)}, and {Bytes(ItemLimits.SubstitutionBytes)} together |",
            $"| levels of parentheses, brackets, functions and `NOT` | {ItemLimits.ExpressionNesting} |",
            $"| operands of `IN` | {ItemLimits.InOperands} |",
            $"| operators and functions in an `UPDATE`'s assignments | {ItemLimits.UpdateOperators} |",
            $"| partition keys and ranges of sort keys that a `SELECT` reads | {StatementLimits.KeyRanges} |",
            $"| characters of a `NextToken` | {Number(StatementLimits.NextTokenCharacters)} |",
            $"| statements in a batch | {StatementLimits.BatchStatements} |",
            $"| statements in a transaction | {ItemLimits.TransactionActions} |",
        ],
        Lines.SkipWhile(line => line != "| limit | maximum |").Skip(2).TakeWhile(line => line.Length > 0));

    [Fact]
    public void The_manual_has_the_reserved_words() => Assert.Contains(
        $": {string.Join(", ", TermParser.Reserved.Select(word => $"`{word}`"))}.", string.Join(' ', Lines),
        StringComparison.Ordinal);

    [Fact]
    public void The_examples_of_the_manual_are_valid() => Assert.Equal(
        Enumerable.Repeat("orders", 6),
        Lines.SkipWhile(line => line != "```sql").Skip(1).TakeWhile(line => line != "```")
            .Select(example => StatementParser.Parse(example, [AttributeValue.Of("x")]).TableName));

    private static string Location([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "..", "..", "..", "docs", "clients", "partiql.md");
}
