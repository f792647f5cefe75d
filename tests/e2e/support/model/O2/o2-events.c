/* o2-events SEED COUNT prints an energy for each event. */
#include <stdio.h>
#include <stdlib.h>

#define CALIBRATION 100

int main(int count, char **words) {
    if (count != 3) return 2;
    srand(atoi(words[1]));
    for (int left = atoi(words[2]); left > 0; left--) printf("%d\n", rand() % 10 * CALIBRATION);
    return 0;
}
