using KvStore.Commands.Codecs;
using KvStore.Commands.Numbers;
using KvStore.Core.Objects;

namespace KvStore.Commands.Objects;

/// <summary>Answers made of members. One that grows too large ends its command with a <see cref="RefusedException"/>.</summary>
internal static class Answers
{
    public static readonly Answer NoList = new Answer.Marked(AnswerMark.NoList, Answer.None);

    private static readonly Answer.Error TooLarge = new(
        "ERR", $"the answer has more than {CommandLimits.MaxTogether} bytes; nothing was changed. Ask for fewer members, or use HSCAN, SSCAN or ZSCAN.");

    public static Answer Of(long number) => new Answer.Integer(number);

    public static Answer Of(bool truth) => truth ? Answer.One : Answer.Zero;

    public static Answer Fraction(double number) => new Answer.Marked(AnswerMark.Fraction, new Answer.Bytes(Fractions.Write(number)));

    public static Answer Name(Member member) => new Answer.Bytes(member.Name);

    public static Answer Value(Member member) => new Answer.Bytes(member.Value);

    public static Answer Score(Member member) => Fraction(member.Score);

    /// <param name="items">Made as they are asked for.</param>
    /// <param name="count">How many they are, where that is known: too many are refused before any is read.</param>
    public static Answer.List List(IEnumerable<Answer> items, long count = 0)
    {
        var gathered = new GatheredAnswers();
        return count <= GatheredAnswers.MostItems && items.All(gathered.TryAdd) ? new Answer.List(gathered.All) : throw new RefusedException(TooLarge);
    }

    public static Answer Set(IEnumerable<Member> members, long count = 0) => new Answer.Marked(AnswerMark.Members, List(members.Select(Name), count));

    /// <summary>Names and what goes with them, in turn.</summary>
    public static Answer.List InTurn(IEnumerable<Member> members, Func<Member, Answer> second, long count = 0) =>
        List(members.SelectMany(member => new[] { Name(member), second(member) }), 2 * count);

    /// <summary>Names alone, or each with what goes with it.</summary>
    public static Answer Names(IEnumerable<Member> members, Func<Member, Answer>? second, long count = 0) =>
        second is null ? List(members.Select(Name), count) : new Answer.Marked(AnswerMark.Couples, InTurn(members, second, count));
}
