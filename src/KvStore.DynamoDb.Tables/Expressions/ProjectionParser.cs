using KvStore.DynamoDb.Tables.Errors;

namespace KvStore.DynamoDb.Tables.Expressions;

/// <summary>Parses a ProjectionExpression: paths, separated by commas.</summary>
internal sealed class ProjectionParser(string text, Placeholders placeholders)
    : ExpressionParser("ProjectionExpression", text, placeholders, keywords: [])
{
    /// <exception cref="TableException">The expression is invalid.</exception>
    public Projection Parse()
    {
        var paths = new List<DocumentPath>();
        do paths.Add(ParsePath());
        while (Tokens.TryTake(","));
        CheckDisjoint(paths);
        Finish();
        return new Projection(paths);
    }
}
