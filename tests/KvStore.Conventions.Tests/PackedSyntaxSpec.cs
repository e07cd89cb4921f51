using KvStore.Analyzers;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace KvStore.Conventions;

/// <summary>Tests which expressions the analyzer in eng/analyzers rejects.</summary>
public sealed class PackedSyntaxSpec
{
    [Theory]
    [InlineData("(a, b) = (x, y)", true)]
    [InlineData("var (a, b) = (x, y)", true)]
    [InlineData("(a, b, c) = (b, a, 0)", true)]
    [InlineData("(a, b) = (b, a)", false)]
    [InlineData("(a, b) = F()", false)]
    [InlineData("pair = (x, y)", false)]
    public void A_tuple_may_be_assigned_only_as_a_swap_or_as_one_value(string code, bool isRejected) =>
        Assert.Equal(isRejected, PackedSyntax.AssignsSeveralValues(Parse<AssignmentExpressionSyntax>(code)));

    [Theory]
    [InlineData("F() is > 0 and var n", true)]
    [InlineData("F() is var n and not 0", true)]
    [InlineData("x is { Length: > 0 and var n }", true)]
    [InlineData("x is { Length: var n }", false)]
    [InlineData("x is > 0 and < 9", false)]
    public void A_pattern_may_test_a_value_or_name_it_but_not_both(string code, bool isRejected) =>
        Assert.Equal(isRejected, PackedSyntax.TestsAndDeclares(Parse<IsPatternExpressionSyntax>(code)));

    private static T Parse<T>(string code) => Assert.IsType<T>(SyntaxFactory.ParseExpression(code));
}
